package lease

import (
	"testing"
	"time"
)

func TestHolder(t *testing.T) {
	const d = 800 * ms
	for name, c := range map[string]struct {
		do   func(h *Holder)
		want time.Duration
	}{
		"nothing granted":    {func(h *Holder) { h.SetApplied(9) }, Never},
		"need not applied":   {func(h *Holder) { h.AddGrant(0, 1, Grant{1, 5}); h.SetApplied(4) }, Never},
		"need applied":       {func(h *Holder) { h.AddGrant(0, 1, Grant{1, 5}); h.SetApplied(5) }, d},
		"from before asking": {func(h *Holder) { h.AddGrant(70*ms, 1, Grant{1, 0}) }, 70*ms + d},
		"older while newer is not applied": {func(h *Holder) {
			h.AddGrant(0, 1, Grant{1, 5})
			h.AddGrant(200*ms, 1, Grant{1, 9})
			h.SetApplied(8)
		}, d},
		"newer once it is": {func(h *Holder) {
			h.AddGrant(0, 1, Grant{1, 5})
			h.AddGrant(200*ms, 1, Grant{1, 9})
			h.SetApplied(9)
		}, 200*ms + d},
		"answers out of order": {func(h *Holder) {
			h.AddGrant(200*ms, 1, Grant{1, 9})
			h.AddGrant(0, 1, Grant{1, 5})
			h.SetApplied(8)
		}, d},
		"late answer that is worse": {func(h *Holder) {
			h.AddGrant(200*ms, 1, Grant{1, 5})
			h.AddGrant(0, 1, Grant{1, 7})
			h.SetApplied(8)
		}, 200*ms + d},
		"dropped":                {func(h *Holder) { h.AddGrant(0, 1, Grant{1, 0}); h.Drop(10 * ms) }, Never},
		"asked before the drop":  {func(h *Holder) { h.Drop(10 * ms); h.AddGrant(10*ms, 1, Grant{1, 0}) }, Never},
		"asked after the drop":   {func(h *Holder) { h.Drop(10 * ms); h.AddGrant(11*ms, 1, Grant{1, 0}) }, 11*ms + d},
		"of a term that is over": {func(h *Holder) { h.AddGrant(0, 2, Grant{1, 0}) }, Never},
		"elected":                {func(h *Holder) { h.AddGrant(0, 1, Grant{1, 0}); h.BecomeLeader() }, Never},
		"its own":                {func(h *Holder) { h.BecomeLeader(); h.AddLeaderGrant(70*ms, Grant{2, 0}) }, 170 * ms},
		"its own, then a later leader's": {func(h *Holder) {
			h.AddLeaderGrant(70*ms, Grant{2, 0})
			h.AddGrant(80*ms, 3, Grant{3, 0})
		}, 80*ms + d},
		"its own, confirmed before the drop": {func(h *Holder) { h.Drop(70 * ms); h.AddLeaderGrant(70*ms, Grant{2, 0}) }, Never},
		"many that wait": {func(h *Holder) {
			h.AddGrant(0, 1, Grant{1, 1})
			for i := range time.Duration(100) {
				h.AddGrant(i*ms, 1, Grant{1, uint64(2 + i)})
			}
			h.SetApplied(1)
		}, d},
	} {
		t.Run(name, func(t *testing.T) {
			h := NewHolder(timing())
			c.do(h)
			if got := h.ValidUntil(); got != c.want {
				t.Errorf("ValidUntil = %v, want %v", got, c.want)
			}
			if len(h.grants) > maxGrants {
				t.Errorf("the holder stores %d grants, more than maxGrants", len(h.grants))
			}
		})
	}
}
