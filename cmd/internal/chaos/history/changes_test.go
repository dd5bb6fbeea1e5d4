package history

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// change returns a change that ran from 10 s to 11 s, with one final read for each set of facts.
func change(kind string, o Outcome, final ...Facts) Change {
	kinds := ChangeKinds(true)
	c := Change{Subject: "x", Outcome: o, Start: 10 * time.Second, End: 11 * time.Second}
	c.Kind = kinds[slices.IndexFunc(kinds, func(k ChangeKind) bool { return k.Name == kind })]
	for member, facts := range final {
		c.Final = append(c.Final, Read{Member: member, At: time.Minute, Facts: facts})
	}
	return c
}

func TestWholeAndAbsentChangesPass(t *testing.T) {
	var changes []Change
	for _, k := range ChangeKinds(true) {
		changes = append(changes, change(k.Name, OK, k.After, k.After), change(k.Name, Timeout, k.After, k.After), change(k.Name, Unavailable, k.Before, k.Before))
	}
	v := CheckChanges(changes, ChangeRules{Members: 2})
	if len(v.Violations()) > 0 || v.Acknowledged != 7 || v.Interrupted != 14 || v.Applied != 7 || v.Excused != 0 {
		t.Errorf("got %+v", v)
	}
}

func TestCheckChanges(t *testing.T) {
	const (
		incomplete = "P13 1 of 1 acknowledged changes are incomplete"
		partial    = "P13 1 of 1 interrupted changes are partial"
		differs    = "P14 1 accounts or journeys differ"
		excused    = "excused"
	)
	with := func(c Change, edit func(*Change)) Change {
		edit(&c)
		return c
	}
	probed := func(c Change, facts Facts) Change {
		c.Probe = &Read{Facts: facts}
		return c
	}
	upgrading := ChangeRules{Upgrading: true}
	lossFrom := func(from time.Duration) ChangeRules {
		return ChangeRules{Loss: &LossWindow{From: from, To: from + time.Second}}
	}
	for name, tc := range map[string]struct {
		change Change
		rules  ChangeRules
		want   string // the start of the only finding
	}{
		"deleted but signed in": {
			change: change(Delete, Timeout, SignedIn),
			want:   partial + ", such as delete x at 11s: member 0 has {signed in} instead of {exists, signed in} or {}",
		},
		"disabled but signed in":       {change: change(Disable, Timeout, Exists|Disabled|SignedIn), want: partial},
		"only signed out":              {change: change(Disable, Timeout, Exists), want: partial},
		"session expired":              {change: with(change(Disable, Timeout, Exists), func(c *Change) { c.Final[0].At = time.Hour })},
		"two names":                    {change: change(Rename, ConnBroken, Exists|Renamed), want: partial},
		"no name":                      {change: change(Rename, ConnBroken, 0), want: partial},
		"renamed with another ID":      {change: change(Rename, OK, Renamed|OtherID), want: incomplete},
		"role without entry":           {change: change(ChangeRole, Timeout, Exists|HasRole), want: partial},
		"entry without role":           {change: change(ChangeRole, Timeout, Exists|RoleRecorded), want: partial},
		"new tree with old node":       {change: change(Publish, Timeout, Exists|NewTree|NewVersion), want: partial},
		"acknowledged but absent":      {change: change(Create, OK, 0), want: incomplete},
		"email dropped":                {change: change(Invite, OK, Exists|Invited), want: incomplete},
		"email without invitation":     {change: change(Invite, Timeout, Exists|Emailed), want: partial},
		"email after acknowledgment":   {change: probed(change(Invite, OK, Exists|Invited|Emailed), Exists|Invited)},
		"logout after acknowledgment":  {change: probed(change(Delete, OK, 0), SignedIn), want: incomplete},
		"whole on only one member":     {change: change(Delete, Timeout, 0, Exists|SignedIn), want: differs},
		"revisions differ":             {change: with(change(Rename, OK, Renamed, Renamed), func(c *Change) { c.Final[1].Revision = "2" }), want: differs},
		"a member does not respond":    {change: change(Delete, OK, 0), rules: ChangeRules{Members: 2}, want: "P14 1 final reads"},
		"upgrade, interrupted":         {change: change(Delete, Timeout, SignedIn), rules: upgrading, want: excused},
		"upgrade, email dropped":       {change: change(Invite, OK, Exists|Invited), rules: upgrading, want: excused},
		"upgrade, still signed in":     {change: change(Delete, OK, SignedIn), rules: upgrading, want: incomplete},
		"upgrade, members differ":      {change: change(Delete, Timeout, 0, Exists|SignedIn), rules: upgrading, want: differs},
		"lost within the loss window":  {change: change(Create, OK, 0), rules: lossFrom(11 * time.Second), want: excused},
		"lost before the loss window":  {change: change(Create, OK, 0), rules: lossFrom(12 * time.Second), want: incomplete},
		"lost after the site was gone": {change: change(Create, OK, 0), rules: lossFrom(8 * time.Second), want: incomplete},
	} {
		t.Run(name, func(t *testing.T) {
			tc.rules.Members = max(tc.rules.Members, len(tc.change.Final))
			v := CheckChanges([]Change{tc.change}, tc.rules)
			got := slices.Repeat([]string{excused}, v.Excused)
			for _, violation := range v.Violations() {
				got = append(got, violation.Guarantee+" "+violation.Description)
			}
			if len(got) != min(len(tc.want), 1) || len(got) == 1 && !strings.HasPrefix(got[0], tc.want) {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}
