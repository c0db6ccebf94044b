// Command next is simd with the handler of one upgrade, for tests/real/height_drivers.py. The upgrade's name is $UPGRADE, or else that
// of the binary's folder. The node reports it as its version.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"cosmossdk.io/log"
	upgrade "cosmossdk.io/x/upgrade/types"
	db "github.com/cosmos/cosmos-db"
	"github.com/cosmos/cosmos-sdk/server"
	execute "github.com/cosmos/cosmos-sdk/server/cmd"
	servertypes "github.com/cosmos/cosmos-sdk/server/types"
	"github.com/cosmos/cosmos-sdk/types/module"
	"github.com/cosmos/cosmos-sdk/version"
	"github.com/cosmos/ibc-go/v8/testing/simapp"
	"github.com/cosmos/ibc-go/v8/testing/simapp/simd/cmd"
)

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(1)
	}
}

// createApp refuses to start without its upgrade-info.json, as a version does that takes its store upgrades from that file.
func createApp(logger log.Logger, data db.DB, trace io.Writer, options servertypes.AppOptions) servertypes.Application {
	app := simapp.NewSimApp(logger, data, trace, true, options, server.DefaultBaseappOptions(options)...)
	plan, err := app.UpgradeKeeper.ReadUpgradeInfoFromDisk()
	must(err)
	if plan.Name == "" {
		must(fmt.Errorf("failed to load latest version: there is no upgrade-info.json for %s", version.Version))
	}
	app.UpgradeKeeper.SetUpgradeHandler(version.Version,
		func(_ context.Context, _ upgrade.Plan, versions module.VersionMap) (module.VersionMap, error) { return versions, nil })
	return app
}

func main() {
	program, err := os.Executable()
	must(err)
	version.Version = filepath.Base(filepath.Dir(program))
	if name := os.Getenv("UPGRADE"); name != "" {
		version.Version = name
	}
	root := cmd.NewRootCmd()
	start, _, err := root.Find([]string{"start"})
	must(err)
	root.RemoveCommand(start)
	root.AddCommand(server.StartCmd(createApp, simapp.DefaultNodeHome))
	must(execute.Execute(root, "", simapp.DefaultNodeHome))
}
