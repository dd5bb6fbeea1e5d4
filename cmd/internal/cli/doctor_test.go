package cli

import (
	"testing"

	"sojourn/http/wire"
)

// reachableHTTPAddr does not return the loopback address of a remote member, because it would refer to this
// machine.
func TestReachableHTTPAddr(t *testing.T) {
	for _, tt := range []struct {
		name string
		m    wire.ClusterMember
		want string
	}{
		{"everybody's", wire.ClusterMember{HTTP: "10.0.0.2:8080", Address: "10.0.0.2:7946"}, "10.0.0.2:8080"},
		{"every address", wire.ClusterMember{HTTP: "[::]:8080", Address: "10.0.0.2:7946"}, "10.0.0.2:8080"},
		{"a proxy's", wire.ClusterMember{HTTP: "127.0.0.1:8080", Address: "10.0.0.2:7946"}, ""},
		{"of this machine", wire.ClusterMember{HTTP: "127.0.0.1:8080", Address: "127.0.0.1:7946"}, "127.0.0.1:8080"},
		{"by name", wire.ClusterMember{HTTP: "127.0.0.1:8080", Address: "login2:7946"}, ""},
		{"not known", wire.ClusterMember{Address: "10.0.0.2:7946"}, ""},
	} {
		tt.m.State = wire.MemberAlive
		if got := reachableHTTPAddr(tt.m); got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
	if got := reachableHTTPAddr(wire.ClusterMember{State: wire.MemberDead, HTTP: "10.0.0.2:8080"}); got != "" {
		t.Errorf("dead member: got %q, want no address", got)
	}
}
