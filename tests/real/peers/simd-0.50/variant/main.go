// This file gives simd the upgrade handler that ../../variant.go asks for. It replaces main(), as simd has no list of upgrades.
package main

import (
	"context"
	"fmt"
	"io"
	"os"

	"cosmossdk.io/log"
	upgrade "cosmossdk.io/x/upgrade/types"
	db "github.com/cosmos/cosmos-db"
	"github.com/cosmos/cosmos-sdk/server"
	execute "github.com/cosmos/cosmos-sdk/server/cmd"
	servertypes "github.com/cosmos/cosmos-sdk/server/types"
	"github.com/cosmos/cosmos-sdk/types/module"
	"github.com/cosmos/ibc-go/v8/testing/simapp"
	"github.com/cosmos/ibc-go/v8/testing/simapp/simd/cmd"
)

func createApp(logger log.Logger, data db.DB, trace io.Writer, options servertypes.AppOptions) servertypes.Application {
	app := simapp.NewSimApp(logger, data, trace, true, options, server.DefaultBaseappOptions(options)...)
	if variant.Handler != "" {
		app.UpgradeKeeper.SetUpgradeHandler(variant.Handler,
			func(_ context.Context, _ upgrade.Plan, versions module.VersionMap) (module.VersionMap, error) {
				return versions, nil
			})
	}
	return app
}

func main() {
	root := cmd.NewRootCmd()
	start, _, err := root.Find([]string{"start"})
	must(err)
	root.RemoveCommand(start)
	root.AddCommand(server.StartCmd(createApp, simapp.DefaultNodeHome))
	if err := execute.Execute(root, "", simapp.DefaultNodeHome); err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(1)
	}
}
