package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/http/wire"
)

// requireLevel waits until each of the members reports the feature level.
func requireLevel(t *testing.T, members []*member, want int) {
	t.Helper()
	for _, m := range members {
		c := m.client(t)
		eventually(t, readyLimit, fmt.Sprint(m.Name, " has feature level ", want), func() bool {
			all, _ := c.Members(t.Context())
			return slices.ContainsFunc(all, func(listed wire.ClusterMember) bool { return listed.FeatureLevel == want })
		})
	}
}

// requireRefused starts a binary with an empty data directory, as an outdated image would, and lets it
// join seed. Both must log the refusal, and seed must give the advice.
func requireRefused(t *testing.T, binary string, seed *member, advice string) {
	t.Helper()
	env := *seed.env
	env.binary = binary
	env.data = filepath.Join(t.TempDir(), "data")
	stray, ready := env.launch(t, "--name", "stray", "--cluster", "127.0.0.1:0", "--join", seed.Cluster)
	eventually(t, readyLimit, "both sides log the refusal", func() bool {
		return strings.Contains(seed.log.String(), advice) && strings.Contains(stray.log.String(), `msg="member refused"`)
	})
	all, err := seed.client(t).Members(t.Context())
	if err != nil || len(ready) > 0 || slices.ContainsFunc(all, func(m wire.ClusterMember) bool { return m.Name == "stray" }) {
		t.Errorf("the refused process has exited, is ready or is listed: %+v, %v", all, err)
	}
	stray.kill(t)
}

// requireDataRefused requires that a binary does not open the data directory of a stopped member.
func requireDataRefused(t *testing.T, binary string, stopped *member) {
	t.Helper()
	env := *stopped.env
	env.binary = binary
	const want = "the data directory has version 2, but this release reads versions 1 to 1"
	if _, err := env.tryStart(t, "--cluster", "127.0.0.1:0"); err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("the earlier release started with the error %v, want %q", err, want)
	}
}
