package changelog

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// The limits of the history, for all realms together.
const (
	MaxChanges = 10_000
	MaxBytes   = 20_000_000
)

// Cost returns the share of MaxBytes that a stored change of the given size uses. The minimum cost
// limits the number of changes as well.
func Cost(size int) int { return max(size, MaxBytes/MaxChanges) }

// A burst is at least minBurst changes of the same kind of object, by one author in one realm, with
// pauses of at most maxBurstPause. Imports and scripts cause bursts, and people do not.
const (
	minBurst      = 50
	maxBurstPause = 10 * time.Second
)

// Compaction lists the writes that shrink the history.
type Compaction struct {
	// Rewrite replaces the changes with the same IDs. Remove lists the IDs to delete afterward.
	Rewrite []Change
	Remove  []string
	// Lost is the number of changes that are deleted without being summarized.
	Lost int
}

// Compact reduces a history, sorted from newest to oldest, to a total Cost of about budget.
//
// First it summarizes bursts, which retains who changed which objects, but not the differences. If that
// is not enough, it removes the oldest changes of whichever realm uses the most space. An import
// therefore does not displace the changes that people made, and one realm cannot displace another's.
func Compact(history []Change, budget int) (c Compaction) {
	retained := summarizeBursts(history)
	retained, c.Lost = removeOldest(retained, budget)
	byID := make(map[string]Change, len(retained))
	for _, change := range retained {
		byID[change.ID] = change
	}
	for _, old := range history {
		switch current, exists := byID[old.ID]; {
		case !exists:
			c.Remove = append(c.Remove, old.ID)
		case current.Merged != old.Merged || current.RemovedBefore != old.RemovedBefore:
			c.Rewrite = append(c.Rewrite, current)
		}
	}
	return c
}

// summarizeBursts returns history with each burst replaced by summaries.
func summarizeBursts(history []Change) (result []Change) {
	type source struct {
		realm, kind string
		origin      Origin
	}
	runs := map[source][]Change{}
	for _, c := range history {
		if c.Merged > 0 || c.RemovedBefore > 0 || len(c.Objects) != 1 {
			result = append(result, c)
			continue
		}
		key := source{c.Realm, c.Objects[0].Kind, c.Origin}
		key.origin.Transaction = ""
		if run := runs[key]; len(run) > 0 && run[len(run)-1].Time.Sub(c.Time) > maxBurstPause {
			result, runs[key] = append(result, summarize(run)...), nil
		}
		runs[key] = append(runs[key], c)
	}
	for _, run := range runs {
		result = append(result, summarize(run)...)
	}
	slices.SortFunc(result, func(a, b Change) int { return cmp.Compare(a.ID, b.ID) })
	return result
}

// summarize merges consecutive single-object changes into summary entries, if there are enough of them
// to count as a burst. Each summary takes the ID and time of its newest change.
func summarize(run []Change) (summaries []Change) {
	if len(run) < minBurst {
		return run
	}
	objects := make([]Object, len(run))
	for i, c := range run {
		objects[i] = c.Objects[0]
		objects[i].Fields, objects[i].Incomplete = nil, true
	}
	for _, pack := range Pack(objects) {
		summary := run[0]
		summary.Objects, summary.Merged, summary.Transaction = pack, len(pack), ""
		summaries, run = append(summaries, summary), run[len(pack):]
	}
	return summaries
}

// removeOldest removes changes until the rest fits into budget. It returns the rest, in no particular
// order, and the number of lost changes.
func removeOldest(history []Change, budget int) (retained []Change, lost int) {
	byRealm, costs, costOf, total := map[string][]Change{}, map[string]int{}, map[string]int{}, 0
	for _, c := range history {
		cost := Cost(len(c.Encode()))
		costOf[c.ID] = cost
		byRealm[c.Realm], costs[c.Realm], total = append(byRealm[c.Realm], c), costs[c.Realm]+cost, total+cost
	}
	realms := slices.Sorted(maps.Keys(byRealm))
	for total > budget {
		largest := slices.MaxFunc(realms, func(a, b string) int { return cmp.Compare(costs[a], costs[b]) })
		changes := byRealm[largest]
		oldest, rest := changes[len(changes)-1], changes[:len(changes)-1]
		if len(rest) > 0 {
			rest[len(rest)-1].RemovedBefore += oldest.RemovedBefore + max(oldest.Merged, 1)
		}
		cost := costOf[oldest.ID]
		byRealm[largest], costs[largest], total, lost = rest, costs[largest]-cost, total-cost, lost+max(oldest.Merged, 1)
	}
	return slices.Concat(slices.Collect(maps.Values(byRealm))...), lost
}
