package cluster

import (
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"sojourn/cluster/placement"
)

// tableOf returns a member table without gossip, and a function that adds node n to it.
func tableOf(t *testing.T) (*memberTable, func(n int) error) {
	t.Helper()
	self := sampleMetadata()
	self.member.Store, self.leaving, self.member.Draining = "", false, false
	tab := newMemberTable(self, "10.9.9.9:1", newLogQueue(slog.New(slog.DiscardHandler)))
	return tab, func(n int) error {
		r := metadata{oldestProtocol: 1, started: time.Unix(1, 0), member: placement.Member{ID: placement.MemberID(fmt.Sprint(n)), Address: "h:1", Protocol: 1}}
		meta, err := r.encode()
		if err != nil {
			t.Fatal(err)
		}
		node := &memberlist.Node{Name: fmt.Sprint(n), Addr: net.IPv4(10, 0, byte(n>>8), byte(n)).To4(), Port: 8700, Meta: meta} //nolint:gosec // small numbers
		if err := tab.NotifyAlive(node); err != nil {
			return err
		}
		tab.NotifyJoin(node)
		return nil
	}
}

func TestMembersAreBounded(t *testing.T) {
	tab, join := tableOf(t)
	for n := range MaxMembers - 1 {
		if err := join(n); err != nil {
			t.Fatal(n, err)
		}
	}
	if err := join(MaxMembers); err == nil || !strings.Contains(err.Error(), "the limit of 64 members is reached") {
		t.Errorf("joining a full table: got %v, want the member limit error", err)
	}
	if err := join(0); err != nil {
		t.Errorf("a known member was rejected by the full table: %v", err)
	}
	if n := tab.latest().view.Len(); n != MaxMembers {
		t.Errorf("the view has %d members, want MaxMembers", n)
	}
	tab.NotifyLeave(&memberlist.Node{Name: "0"})
	if err := join(MaxMembers); err != nil {
		t.Errorf("joining after a member has left: %v", err)
	}
}

// TestDeadMemberAddressesAreDropped checks that the addresses of dead members are dropped after three days, and when there
// are too many.
func TestDeadMemberAddressesAreDropped(t *testing.T) {
	tab, join := tableOf(t)
	for n := range 3 * MaxMembers {
		if err := join(n); err != nil {
			t.Fatal(n, err)
		}
		tab.NotifyLeave(&memberlist.Node{Name: fmt.Sprint(n)})
	}
	now := time.Now()
	if n := len(tab.lostAddresses(now)); n != MaxMembers {
		t.Errorf("%d addresses, want the last %d", n, MaxMembers)
	}
	if n := len(tab.lostAddresses(now.Add(rejoinPeriod + time.Hour))); n != 0 {
		t.Errorf("%d addresses remain after three days, want 0", n)
	}
}

// TestCallbacksDoNotWait checks that memberlist's callbacks do not block when nothing drains the log queue.
func TestCallbacksDoNotWait(t *testing.T) {
	tab, join := tableOf(t)
	for n := range 2 * maxQueuedLines {
		if err := join(n); err != nil {
			t.Fatal(n, err)
		}
		tab.NotifyLeave(&memberlist.Node{Name: fmt.Sprint(n)})
	}
	if n := tab.latest().view.Len(); n != 1 {
		t.Errorf("the view has %d members, want 1", n)
	}
}
