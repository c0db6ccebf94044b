// Command signer is a remote signer with a node's key file, for tests/bench/follow.py. Like tmkms, it
// connects again whenever it has lost the node; CometBFT's own SignerServer does not.
//
//	signer CHAIN_ID ADDRESS KEY_FILE STATE_FILE
package main

import (
	"log"
	"net"
	"os"
	"time"

	"github.com/cometbft/cometbft/crypto/ed25519"
	"github.com/cometbft/cometbft/libs/protoio"
	"github.com/cometbft/cometbft/privval"
	messages "github.com/cometbft/cometbft/proto/tendermint/privval"
)

const requestMax = 10 << 10

// answerRequests returns when the connection fails.
func answerRequests(node net.Conn, chain string, key *privval.FilePV) {
	defer node.Close()
	if node.SetDeadline(time.Time{}) != nil {
		return
	}
	requests, replies := protoio.NewDelimitedReader(node, requestMax), protoio.NewDelimitedWriter(node)
	for {
		var request messages.Message
		if _, err := requests.ReadMsg(&request); err != nil {
			return
		}
		reply, _ := privval.DefaultValidationRequestHandler(key, request, chain) // the reply has the error
		if _, err := replies.WriteMsg(&reply); err != nil {
			return
		}
	}
}

func main() {
	if len(os.Args) != 5 {
		log.Fatal("usage: signer CHAIN_ID ADDRESS KEY_FILE STATE_FILE")
	}
	chain, key := os.Args[1], privval.LoadFilePV(os.Args[3], os.Args[4])
	dial := privval.DialTCPFn(os.Args[2], 5*time.Second, ed25519.GenPrivKey())
	for ; ; time.Sleep(200 * time.Millisecond) {
		if node, err := dial(); err == nil {
			answerRequests(node, chain, key)
		}
	}
}
