package schema

import (
	"runtime/debug"
	"testing"
)

func TestOnlyLocalModulesBelongToTheProgram(t *testing.T) {
	modules := editableIn(&debug.BuildInfo{
		Main: debug.Module{Path: "a.com/shop"},
		Deps: []*debug.Module{
			{Path: "a.com/shop/sdk", Version: "v1.0.0"},
			{Path: "a.com/workspace", Version: "(devel)"},
			{Path: "a.com/shared", Version: "v0.0.0", Replace: &debug.Module{Path: "../shared"}},
			{Path: "b.com/fork", Version: "v1.0.0", Replace: &debug.Module{Version: "v1.0.1"}},
		},
	})
	for path, want := range map[string]bool{
		"main": true, "a.com/shop_test": true, "a.com/shop/cart": true, "a.com/workspace": true,
		"a.com/shared/money": true, "a.com/shop/sdk/ids": false, "a.com/shopping": false,
		"b.com/fork": false, "math/big": false,
	} {
		if got := isEditable(path, modules); got != want {
			t.Errorf("%s: got %t, want %t", path, got, want)
		}
	}
}
