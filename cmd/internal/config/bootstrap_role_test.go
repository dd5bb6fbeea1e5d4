package config_test

import (
	"testing"

	"sojourn/cmd/internal/config"
)

func TestBootstrapRole(t *testing.T) {
	seeds := []string{"members:7946"}
	for name, tc := range map[string]struct {
		cluster config.Cluster
		expect  int
		join    bool
	}{
		"single server":       {config.Cluster{Expect: 1}, 1, false},
		"expect":              {config.Cluster{Expect: 3, Join: seeds}, 3, true},
		"initial member":      {config.Cluster{Expect: 1, Join: seeds, InitialMembers: []string{"a", "b", "c"}}, 3, true},
		"only initial member": {config.Cluster{Expect: 1, Join: seeds, InitialMembers: []string{"a"}}, 1, false},
		"added later":         {config.Cluster{Expect: 1, Join: seeds, InitialMembers: []string{"b", "c", "d"}}, 1, true},
	} {
		if expect, join := (config.Config{Name: "a", Cluster: tc.cluster}).BootstrapRole(); expect != tc.expect || join != tc.join {
			t.Errorf("%s: expect %d, join %t", name, expect, join)
		}
	}
}
