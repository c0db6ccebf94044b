// This file gives wasmd the upgrade handler that ../../variant.go asks for.
package main

import (
	"github.com/CosmWasm/wasmd/app"
	"github.com/CosmWasm/wasmd/app/upgrades/noop"
)

func init() {
	if variant.Handler != "" {
		app.Upgrades = append(app.Upgrades, noop.NewUpgrade(variant.Handler))
	}
}
