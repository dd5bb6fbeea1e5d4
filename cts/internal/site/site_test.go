package site

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cts/record"
)

func TestNextEpochIsHigherAndUnique(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		current := rapid.Uint64Range(0, 1<<37).Draw(t, "current")
		now := time.Unix(rapid.Int64Range(-1<<33, 1<<33).Draw(t, "now"), 0)
		ranks := rapid.SliceOfNDistinct(rapid.IntRange(0, 63), 2, 2, rapid.ID).Draw(t, "ranks")
		a, b := NextEpoch(current, now, ranks[0]), NextEpoch(current, now, ranks[1])
		if a <= current || a == b || EpochOf(FirstTerm(a)+1) != a || TermInEpoch(FirstTerm(a)+1) != 1 {
			t.Fatalf("the epochs after %d are %d and %d, want distinct higher epochs that survive encoding in a term", current, a, b)
		}
	})
}

func TestLaterPromotionPrevails(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	if first, second := NextEpoch(0, now, 63), NextEpoch(0, now.Add(time.Second), 0); second <= first {
		t.Errorf("the later promotion has epoch %d, want more than %d", second, first)
	}
}

// drawLog returns the terms of a raft log that starts with a part of committed and may continue with
// uncommitted entries of the term tail, and how many entries its member has applied.
func drawLog(t *rapid.T, committed []uint64, tail uint64) (log []uint64, applied int) {
	log = slices.Clone(committed[:rapid.IntRange(0, len(committed)).Draw(t, "received")])
	applied = rapid.IntRange(0, len(log)).Draw(t, "applied")
	if len(log) > 0 {
		log = append(log, slices.Repeat([]uint64{log[len(log)-1] + tail}, rapid.IntRange(0, 3).Draw(t, "uncommitted"))...)
	}
	return log, applied
}

func entryAt(log []uint64, index int) record.EntryID {
	if index == 0 {
		return record.EntryID{}
	}
	return record.EntryID{Term: log[index-1], Index: uint64(index)} //nolint:gosec // an index is never negative
}

func TestCanFollowExactlyIfAppliedEntriesAreInherited(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var committed []uint64 // even terms; the leaders of odd terms committed nothing
		for term := range uint64(4) {
			committed = append(committed, slices.Repeat([]uint64{2*term + 2}, rapid.IntRange(0, 3).Draw(t, "entries"))...)
		}
		source, sourceApplied := drawLog(t, committed, rapid.Uint64Range(0, 1).Draw(t, "tail"))
		p := record.Promotion{Applied: entryAt(source, sourceApplied)}
		for index := sourceApplied + 1; index <= len(source); index++ {
			p.Inherited = Inherit(p.Inherited, entryAt(source, index))
		}
		applied := rapid.IntRange(0, len(committed)).Draw(t, "follower")
		want := applied <= len(source) && slices.Equal(source[:applied], committed[:applied])
		if got := CanFollow(p, entryAt(committed, applied)); got != want {
			t.Fatalf("CanFollow is %t for %v and the source %v", got, committed[:applied], source)
		}
	})
}

func TestCannotFollowFromAnotherEpoch(t *testing.T) {
	p := record.Promotion{Applied: record.EntryID{Term: FirstTerm(7) + 1, Index: 100}}
	if CanFollow(p, record.EntryID{Term: 3, Index: 50}) {
		t.Error("a member followed although the histories may have forked before its last entry")
	}
}

func TestCheck(t *testing.T) {
	standby := record.SiteResponse{Store: "s", Role: record.RoleStandby, LeaderSilence: time.Minute}
	following := record.SiteResponse{Store: "f", Role: record.RoleStandby}
	primary := record.SiteResponse{Store: "p", Role: record.RolePrimary}
	promoted := record.SiteResponse{Store: "n", Role: record.RolePrimary, Epoch: 7, Promotion: record.Promotion{Epoch: 7}}
	orphan := standby
	orphan.Epoch, orphan.Promotion = 7, promoted.Promotion
	for name, tc := range map[string]struct {
		self   record.SiteResponse
		others []record.SiteResponse
		force  bool
		want   string
	}{
		"the primary site is lost":     {standby, nil, false, ""},
		"a primary member responds":    {standby, []record.SiteResponse{primary}, false, "responding: p"},
		"the leader reaches a standby": {standby, []record.SiteResponse{following}, false, "its leader reaches f"},
		"forced":                       {following, []record.SiteResponse{primary}, true, ""},
		"sent to the primary site":     {primary, []record.SiteResponse{standby}, true, "not a standby member"},
		"no data":                      {record.SiteResponse{Store: "j"}, nil, true, "restore a backup"},
		"being promoted":               {standby, []record.SiteResponse{promoted}, true, "in progress"},
		"repeated":                     {promoted, nil, true, ErrPromoted.Error()},
		"the source is alive":          {orphan, []record.SiteResponse{promoted}, true, ErrPromoted.Error()},
		"the source is lost":           {orphan, nil, false, ""},
	} {
		err := Survey{tc.self, tc.others}.Check(tc.force, time.Second)
		if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: got %v, want %q", name, err, tc.want)
		}
	}
}

func TestEveryCoordinatorChoosesTheMostAdvancedLog(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var members []record.SiteResponse
		for _, store := range []string{"a", "b", "c", "d"} {
			end := record.EntryID{Term: rapid.Uint64Range(1, 3).Draw(t, "term"), Index: rapid.Uint64Range(1, 3).Draw(t, "index")}
			members = append(members, record.SiteResponse{Store: store, Role: record.RoleStandby, LogEnd: end})
		}
		shuffled := rapid.Permutation(members).Draw(t, "order")
		survey := Survey{members[0], members[1:]}
		source, req := survey.Plan()
		other, _ := Survey{shuffled[0], shuffled[1:]}.Plan()
		if err := survey.Check(true, 0); errors.Is(err, ErrPromoted) || source != other || len(req.Members) != len(members) {
			t.Fatalf("sources %s and %s, members %v, %v", source, other, req.Members, err)
		}
		best := members[source[0]-'a'].LogEnd
		for _, m := range members {
			if m.LogEnd.Term > best.Term || m.LogEnd.Term == best.Term && m.LogEnd.Index > best.Index {
				t.Fatalf("%s is ahead of the source %s", m.Store, source)
			}
		}
	})
}
