// This file gives gaiad the upgrade handler that ../../variant.go asks for.
package main

import (
	"context"

	upgrade "cosmossdk.io/x/upgrade/types"
	"github.com/cosmos/cosmos-sdk/types/module"
	gaia "github.com/cosmos/gaia/v25/app"
	"github.com/cosmos/gaia/v25/app/keepers"
	"github.com/cosmos/gaia/v25/app/upgrades"
)

func createHandler(modules *module.Manager, configurator module.Configurator, _ *keepers.AppKeepers) upgrade.UpgradeHandler {
	return func(ctx context.Context, _ upgrade.Plan, versions module.VersionMap) (module.VersionMap, error) {
		return modules.RunMigrations(ctx, configurator, versions)
	}
}

func init() {
	if variant.Handler != "" {
		gaia.Upgrades = append(gaia.Upgrades, upgrades.Upgrade{UpgradeName: variant.Handler, CreateUpgradeHandler: createHandler})
	}
}
