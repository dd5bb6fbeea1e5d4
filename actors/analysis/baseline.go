package analysis

// pathClass groups the paths whose credentials are compared with each other. A registration is
// compared only with registrations, so that it does not hide a weaker login of existing users.
type pathClass struct{ created, uncertain bool }

// baseline holds the fewest credentials with which a journey succeeds, for each class of paths.
type baseline map[pathClass]int

// record notes that a path of the given class succeeds with count credentials, if that is the fewest so
// far.
func (b baseline) record(class pathClass, count int) {
	if known, exists := b[class]; !exists || count < known {
		b[class] = count
	}
}

// baselines holds the fewest credentials that the earlier version of a journey required, for each kind
// of user (situation). It is empty if there is no earlier version.
type baselines map[situation]baseline

// computeBaselines returns the fewest credentials with which the journey g succeeds, for each kind of
// user (situation). g may be nil.
func computeBaselines(g *graph, situations []situation) baselines {
	all := baselines{}
	if g == nil {
		return all
	}
	for _, s := range situations {
		all[s] = computeBaseline(g, s)
	}
	return all
}

// computeBaseline returns the fewest credentials with which the journey g succeeds for the kind of user
// s. It raises the search's limit on credentials only until every class of paths has a path below that
// limit, because larger sets of credentials make the search slower.
func computeBaseline(g *graph, s situation) baseline {
	for limit := 2; ; limit++ {
		b, exact := baseline{}, true
		for _, end := range findSuccesses(g, s, limit) {
			b.record(pathClass{end.state.created, end.state.isUncertain()}, end.state.verified.Count())
		}
		for _, count := range b {
			exact = exact && count < limit
		}
		if exact {
			return b
		}
	}
}

// countLimit returns the lowest number of credentials that can never cause a finding.
func (all baselines) countLimit() int {
	limit := 1
	for _, b := range all {
		for class, count := range b {
			if class.uncertain {
				count++
			}
			limit = max(limit, count)
		}
	}
	return limit
}

// baselineFor returns how many credentials the journey's earlier version required of a login like the
// one that succeeds in state s. If the earlier version had no such path for that kind of user, it
// returns the lowest counts for any kind of user.
func (all baselines) baselineFor(s state) baseline {
	for class := range all[s.situation] {
		if class.created == s.created {
			return all[s.situation]
		}
	}
	lowest := baseline{}
	for _, b := range all {
		for class, count := range b {
			lowest.record(class, count)
		}
	}
	return lowest
}

// compare compares a login that succeeds in state s with the journey's earlier version. It reports
// whether the login has, or may have, verified fewer credentials. The result before is the number that
// the earlier version required.
func (all baselines) compare(s state) (before int, unknown, fewer bool) {
	b, count := all.baselineFor(s), s.verified.Count()
	certain, hasCertain := b[pathClass{s.created, false}]
	uncertain, hasUncertain := b[pathClass{s.created, true}]
	switch {
	case !hasUncertain, hasCertain && !s.isUncertain():
		return certain, s.isUncertain(), count < certain
	case !s.isUncertain(): // a script that the path no longer passes may have verified a credential
		return uncertain, count == uncertain, count <= uncertain
	case hasCertain:
		uncertain = min(uncertain, certain)
	}
	return uncertain, true, count < uncertain
}
