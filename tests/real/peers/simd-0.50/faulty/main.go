// Command faulty is simd with a fault, for tests/real/test_patches.py. The name of its version's folder in cosmovisor/upgrades selects
// the fault; under any other name it is a good patch.
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"github.com/cometbft/cometbft/libs/log"
	"github.com/cometbft/cometbft/privval"
	votes "github.com/cometbft/cometbft/proto/tendermint/types"
	server "github.com/cosmos/cosmos-sdk/server/cmd"
	genutil "github.com/cosmos/cosmos-sdk/x/genutil/types"
	staking "github.com/cosmos/cosmos-sdk/x/staking/types"
	"github.com/cosmos/ibc-go/v8/testing/simapp/simd/cmd"
)

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(1)
	}
}

// changeState stores each block's history under a different key than the other nodes do.
func changeState() {
	staking.HistoricalInfoKey = []byte{0xee}
}

type lazySigner struct{ *privval.FilePV }

func (signer lazySigner) SignVote(chain string, vote *votes.Vote) error {
	if vote.Height%3 != 0 {
		return errors.New("this version signs every third block")
	}
	return signer.FilePV.SignVote(chain, vote)
}

// signAThird puts a signer between the node and its usual key and signing state.
func signAThird(home string) {
	genesis, err := genutil.AppGenesisFromFile(filepath.Join(home, "config", "genesis.json"))
	must(err)
	socket := filepath.Join(os.TempDir(), fmt.Sprintf("signer-%d.sock", os.Getpid()))
	key := privval.LoadFilePV(filepath.Join(home, "config", "priv_validator_key.json"),
		filepath.Join(home, "data", "priv_validator_state.json"))
	dialer := privval.NewSignerDialerEndpoint(log.NewNopLogger(), privval.DialUnixFn(socket),
		privval.SignerDialerEndpointConnRetries(10000))
	must(privval.NewSignerServer(dialer, genesis.ChainID, lazySigner{key}).Start())
	os.Args = append(os.Args, "--priv_validator_laddr", "unix://"+socket)
}

// rewriteAndCrash leaves an app.toml with which no version starts, and panics when the node has run for a moment.
func rewriteAndCrash(home string) {
	time.AfterFunc(8*time.Second, func() {
		path := filepath.Join(home, "config", "app.toml")
		text, err := os.ReadFile(path)
		must(err)
		must(os.WriteFile(path, regexp.MustCompile(`(?m)^pruning = .*`).ReplaceAll(text, []byte(`pruning = "newer"`)), 0o600))
		panic("a fault of this version")
	})
}

func main() {
	program, err := os.Executable()
	must(err)
	home := os.Getenv("DAEMON_HOME")
	if len(os.Args) > 1 && os.Args[1] == "start" {
		switch filepath.Base(filepath.Dir(filepath.Dir(program))) {
		case "wrong-hash":
			changeState()
		case "signs-a-third":
			signAThird(home)
		case "rewrites":
			rewriteAndCrash(home)
		}
	}
	must(server.Execute(cmd.NewRootCmd(), "", home))
}
