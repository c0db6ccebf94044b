// This file turns a chain's program into any number of further versions, without another build. peers.py compiles it together with the
// program's own main package and NAME/variant. A test copies the result, and appends a line of JSON that says which version the copy is.
package main

import (
	"bytes"
	"encoding/json"
	"os"

	"github.com/cosmos/cosmos-sdk/version"
	staking "github.com/cosmos/cosmos-sdk/x/staking/types"
)

const longestLine = 256

type description struct {
	Version  string // what `version` and /abci_info report
	Handler  string // the name of an upgrade that this version can apply
	Breaking bool   // It stores each block's history under a different key than the released program does.
}

var variant = readVariant()

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// readVariant reads the last line of the file that this process runs.
func readVariant() (found description) {
	file, err := os.Open("/proc/self/exe")
	must(err)
	defer file.Close()
	info, err := file.Stat()
	must(err)
	end := make([]byte, longestLine)
	_, err = file.ReadAt(end, info.Size()-longestLine)
	must(err)
	must(json.Unmarshal(end[bytes.LastIndexByte(end, '\n')+1:], &found))
	return found
}

func init() {
	version.Version = variant.Version
	if variant.Breaking {
		staking.HistoricalInfoKey = []byte{0xee}
	}
}
