package logins

import (
	"context"
	"encoding/hex"
	"errors"
	"io/fs"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"sojourn/http/logbook"
)

// maxConcurrentQueries limits the queries that read history files at the same time, because each
// needs several megabytes. Further queries wait.
const maxConcurrentQueries = 2

// Find returns this member's most recent logins that match q, newest first. A login that was
// archived in several parts may appear more than once.
func (h *History) Find(ctx context.Context, q logbook.Query) ([]logbook.Login, error) {
	s := search{history: h, query: q}
	var found []logbook.Login
	trim := func() { // retain the newest q.Limit logins, and skip anything older from now on
		slices.SortStableFunc(found, func(a, b logbook.Login) int { return b.Latest.Compare(a.Latest) })
		if len(found) >= q.Limit {
			found = found[:q.Limit]
			s.floor = toUnixNano(found[q.Limit-1].Latest)
		}
	}
	err := s.forEachLogin(ctx, func(l logbook.Login) {
		if found = append(found, l); len(found) == q.Limit || len(found) >= 2*q.Limit {
			trim()
		}
	})
	trim()
	return found, err
}

// FindByIDs returns this member's records of the logins with the given IDs, merged per login. It
// ignores records older than since.
func (h *History) FindByIDs(ctx context.Context, since time.Time, ids []string) ([]logbook.Login, error) {
	s := search{history: h, query: logbook.Query{Since: since}, ids: map[string]bool{}}
	for _, id := range ids {
		s.ids[id] = true
	}
	var found []logbook.Login
	err := s.forEachLogin(ctx, func(l logbook.Login) { found = append(found, l) })
	return logbook.Merge(found), err
}

// Count returns the numbers of successful and failed logins that match q on this member, grouped by
// the given field, such as the user.
func (h *History) Count(ctx context.Context, q logbook.Query, by logbook.By) ([]logbook.Count, error) {
	s := search{history: h, query: q}
	counts := logbook.Counts{Most: logbook.MaxKinds, By: by}
	add := func(l logbook.Login, times int) {
		if c, ended := l.Kind(by); ended {
			if by == logbook.ByMember {
				c.Name = h.config.Member
			}
			c.Succeeded, c.Failed = c.Succeeded*times, c.Failed*times
			counts.Add(c)
		}
	}
	err := s.scan(ctx, func(l logbook.Login) { add(l, 1) }, func(table stringTable, records iter.Seq2[*record, *cursor]) {
		times := map[groupKey]int{}
		for r := range records {
			times[r.groupKey(by)]++
		}
		for key, n := range times {
			l := table.loginFromAttributes(key.attributes)
			l.Latest = fromUnixNano(key.minute * int64(time.Minute))
			add(l, n)
		}
	})
	return counts.List(logbook.MaxKinds + 1), err
}

// search holds the state of one query while it scans the logins in memory and in files.
type search struct {
	history *History
	query   logbook.Query
	ids     map[string]bool // login IDs to find, or nil for any ID
	now     time.Time

	// The search matches only logins whose latest activity is within these bounds, in Unix
	// nanoseconds. since and until are the query's time range. floor is a second lower bound, which
	// is raised once enough results are found, to skip logins too old to be among them.
	floor, since, until int64
	outcomes            [len(outcomes) + 1]bool // matching outcomes by code; the last element is for timed-out logins
	textID              compactID               // Query.Text parsed as an ID; its string part is textIDPrefix
	textIDPrefix        string

	// The search scans one history file at a time. The following fields hold that file's contents,
	// and which of its strings (such as realm and user names) match the query.
	contents                           fileContents
	data                               []byte
	realm, tree, user, client, node    stringFilter
	textInUser, textInClient, textInID stringFilter
}

// stringFilter caches which entries of a file's string table satisfy one query condition, so that
// each string is tested only once.
type stringFilter struct {
	predicate func(value string) bool // nil matches every string
	matched   []bool
	anyMatch  bool
}

// evaluate applies the filter's predicate once to each distinct string of a history file and caches
// the results, so that records can then be matched by string index.
func (f *stringFilter) evaluate(table stringTable) {
	if f.anyMatch = f.predicate == nil; f.anyMatch {
		return
	}
	f.matched = resize(f.matched, len(table))
	for n, value := range table {
		f.matched[n] = f.predicate(value)
		f.anyMatch = f.anyMatch || f.matched[n]
	}
}

// matches reports whether the string at the given index of the file's string table satisfies the
// filter.
func (f *stringFilter) matches(index uint32) bool {
	return f.predicate == nil || int(index) < len(f.matched) && f.matched[index]
}

// forEachLogin calls visit for each login that matches the query, with its steps decoded. The files
// of each archive (succeeded, failed and incomplete logins) are scanned newest first.
func (s *search) forEachLogin(ctx context.Context, visit func(logbook.Login)) error {
	return s.scan(ctx, visit, func(table stringTable, records iter.Seq2[*record, *cursor]) {
		for r, rest := range records {
			if !s.filtersSteps() {
				r.decodeSteps(rest)
			}
			visit(table.loginFromRecord(r, s.history.config.Member).At(s.now))
		}
	})
}

// scan runs the query. It calls visit for each matching login in memory, and visitFile with the
// matching records of each history file. It first waits until fewer than maxConcurrentQueries
// queries are running.
func (s *search) scan(ctx context.Context, visit func(logbook.Login), visitFile func(stringTable, iter.Seq2[*record, *cursor])) error {
	select {
	case s.history.querySlots <- struct{}{}:
		defer func() { <-s.history.querySlots }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	s.compileFilters()
	active, logins, files := s.history.snapshot()
	for i := range active {
		logins = append(logins, active[i].toLogin(s.history.config.Member))
	}
	for _, login := range logins {
		l := login.At(s.now)
		if s.ids == nil && s.query.Matches(&l) || s.ids[l.ID] {
			visit(l)
		}
	}
	var errs []error
	for i := range files {
		if err := context.Cause(ctx); err != nil {
			return err
		}
		f := &files[i]
		if f.last < max(s.floor, s.since) || f.first > s.until {
			continue
		}
		if err := s.loadFile(f); err == nil {
			visitFile(s.contents.stringTable, s.matchingRecords(f.retained))
		} else if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrClosed) { // not an error if the file has just been evicted or the member is shutting down
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// compileFilters splits the query into one filter per field, which can be applied to encoded
// records. A record passes all filters exactly if Query.Matches accepts its login.
func (s *search) compileFilters() {
	q, h := &s.query, s.history
	s.now = h.config.Now()
	if oldest := s.now.Add(-h.config.Retention); q.Since.Before(oldest) {
		q.Since = oldest
	}
	s.since, s.until = toUnixNano(q.Since), math.MaxInt64
	if !q.Until.IsZero() {
		s.until = toUnixNano(q.Until)
	}
	for i := range s.outcomes {
		l := logbook.Login{Outcome: logbook.TimedOut}
		if i < len(outcomes) {
			l.Outcome = outcomes[i]
		}
		s.outcomes[i] = logbook.Query{Failed: q.Failed}.Matches(&l)
	}
	setFilter := func(f *stringFilter, enabled bool, q logbook.Query, login func(value string) logbook.Login) {
		if enabled {
			f.predicate = func(value string) bool { l := login(value); return q.Matches(&l) }
		}
	}
	user := func(value string) logbook.Login { return logbook.Login{User: value} }
	client := func(value string) logbook.Login { return logbook.Login{Client: value} }
	setFilter(&s.realm, q.Realm != "" || q.Within != "", logbook.Query{Realm: q.Realm, Within: q.Within}, func(value string) logbook.Login { return logbook.Login{Realm: value} })
	setFilter(&s.tree, q.Tree != "", logbook.Query{Tree: q.Tree}, func(value string) logbook.Login { return logbook.Login{Tree: value} })
	setFilter(&s.user, q.User != "", logbook.Query{User: q.User}, user)
	setFilter(&s.client, q.From.IsValid(), logbook.Query{From: q.From}, client)
	setFilter(&s.textInUser, q.Text != "", logbook.Query{Text: q.Text}, user)
	setFilter(&s.textInClient, q.Text != "", logbook.Query{Text: q.Text}, client)
	if q.Node != "" {
		s.node.predicate = func(value string) bool { return strings.Contains(value, q.Node) && q.MatchesNode(decodeNode(value)) }
	}
	s.textID, s.textIDPrefix = parseCompactID(q.Text)
	if !s.textID.isJourneyID { // the search text may be a login's tracking ID from the audit log
		if tracked, _ := parseCompactID(logbook.Journey(q.Text)); tracked.isJourneyID {
			s.textID.isJourneyID, s.textID.journey = true, tracked.journey
		}
	}
	s.textInID.predicate = func(value string) bool { return value == s.textIDPrefix }
}

// loadFile reads a history file into the search's buffers, replacing the previous file, and
// evaluates the filters on its strings.
func (s *search) loadFile(f *fileView) error {
	var err error
	if s.data, err = s.history.dir.readFile(&f.fileInfo, s.data); err != nil {
		return err
	}
	s.contents.parse(s.data, s.history.dir.aead)
	for _, filter := range s.filters() {
		filter.evaluate(s.contents.stringTable)
	}
	return nil
}

func (s *search) filters() []*stringFilter {
	return []*stringFilter{&s.realm, &s.tree, &s.user, &s.client, &s.node, &s.textInUser, &s.textInClient, &s.textInID}
}

// filtersSteps reports whether the query has a condition on the part of a record that follows its header.
func (s *search) filtersSteps() bool {
	return s.query.Text != "" || s.query.Node != "" || s.query.Version != 0 || s.query.Application != ""
}

// matchingRecords iterates over the records that match the query, among the newest limit records of
// the loaded file. If filtersSteps is true, the steps of each record are already decoded.
func (s *search) matchingRecords(limit int64) iter.Seq2[*record, *cursor] {
	return func(yield func(*record, *cursor) bool) {
		// A history file stores each distinct string once, in a table. If a query filter matches
		// none of those strings, the whole file is skipped. inSteps is true if the search text may
		// match a client IP or an ID, which requires decoding each login's steps.
		inSteps := s.textInClient.anyMatch || s.textInID.anyMatch || s.textID.isJourneyID
		if !s.realm.anyMatch || !s.tree.anyMatch || !s.user.anyMatch || !s.client.anyMatch || !s.node.anyMatch || !s.textInUser.anyMatch && !inSteps {
			return
		}
		for r, rest := range s.contents.records(limit) {
			if !s.matchesHeader(r) {
				continue
			}
			if s.filtersSteps() {
				if !inSteps && !s.textInUser.matches(r.user) {
					continue
				}
				if r.decodeSteps(rest); !s.matchesSteps(r) {
					continue
				}
			}
			if !yield(r, rest) {
				return
			}
		}
	}
}

// matchesHeader reports whether a record satisfies all conditions of the query except those on its steps.
func (s *search) matchesHeader(r *record) bool {
	at, outcome := r.latest, int(r.outcome)
	if r.expires != 0 && r.expires < toUnixNano(s.now) && !outcomes[outcome].Ended() {
		at, outcome = r.expires, len(outcomes)
	}
	if at < max(s.floor, s.since) || at > s.until || !s.outcomes[outcome] {
		return false
	}
	if s.ids != nil || s.query.ID != "" {
		var id [2 * len(r.id.journey)]byte
		hex.Encode(id[:], r.id.journey[:])
		switch {
		case s.ids != nil:
			return r.id.isJourneyID && s.ids[string(id[:])]
		case r.id.isJourneyID && !strings.HasPrefix(string(id[:]), s.query.ID) || !r.id.isJourneyID && !strings.HasPrefix(s.contents.formatID(&r.id), s.query.ID):
			return false
		}
	}
	return s.realm.matches(r.realm) && s.tree.matches(r.tree) && s.user.matches(r.user) && s.client.matches(r.client)
}

// matchesSteps reports whether a record, whose steps must be decoded, satisfies the conditions that
// matchesHeader leaves out.
func (s *search) matchesSteps(r *record) bool {
	return s.matchesText(r) && s.matchesNode(r) && s.query.MatchesSegment(logbook.Segment{Version: int(r.version), Application: s.contents.at(r.application)})
}

// matchesText reports whether Query.Text matches the record's user, login ID, or any of its client
// IPs or transaction IDs. The record's steps must be decoded.
func (s *search) matchesText(r *record) bool {
	if s.textInUser.matches(r.user) || s.textInClient.matches(r.client) || s.matchesID(&r.id) {
		return true
	}
	for i := range r.steps {
		if step := &r.steps[i]; s.textInClient.matches(step.client) || s.matchesID(&step.request) {
			return true
		}
	}
	return false
}

// matchesNode reports whether the record satisfies Query.Node. The record's steps must be decoded.
func (s *search) matchesNode(r *record) bool {
	return s.query.Node == "" || slices.ContainsFunc(r.nodes, func(n nodeRecord) bool { return s.node.matches(n.details) })
}

// matchesID reports whether an encoded login ID or transaction ID equals the query's search text.
func (s *search) matchesID(id *compactID) bool {
	if id.isJourneyID {
		return s.textID.isJourneyID && id.journey == s.textID.journey
	}
	return id.suffix == s.textID.suffix && s.textInID.matches(id.prefix)
}

// fileView is a history file with the number of its newest logins that are still within the
// archive's limit.
type fileView struct {
	fileInfo

	retained int64
}

// snapshot returns the data that a query must scan: the logins in progress, the archived logins not
// yet written, and the history files, newest first within each archive.
func (h *History) snapshot() (active []activeLogin, pending []*logbook.Login, files []fileView) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range h.active {
		active = append(active, e.clone())
	}
	for _, a := range h.archives() {
		remaining := a.limits.maxLogins
		if a == &h.incomplete {
			remaining -= int64(len(h.active))
		}
		pending = append(pending, a.pending...)
		remaining -= int64(len(a.pending))
		for _, f := range slices.Backward(a.files) {
			if remaining <= 0 {
				break
			}
			files = append(files, fileView{f, min(f.count, remaining)})
			remaining -= f.count
		}
	}
	return active, pending, files
}
