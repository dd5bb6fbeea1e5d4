package daemon

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm/settings"
	"sojourn/internal/testenv"
)

// TestEveryRouteIsAtomic sends the exchanges in testdata/openapi, atomic and forms, which must succeed
// on every route and form. If one writes, the test restores the store and sends it again: once for each fault at
// each write, and in races against itself. It compares each outcome with that of the undisturbed request, and
// checks the invariants of findViolations.
func TestEveryRouteIsAtomic(t *testing.T) {
	testenv.SkipUnlessSlow(t, "restores a backup about a thousand times")
	t.Parallel()
	c := &routeCoverage{served: map[route]bool{}, succeeded: map[route]bool{}}
	var all sync.WaitGroup
	for _, dir := range []string{"openapi", "atomic", "forms"} {
		all.Go(func() {
			t.Run(dir, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { disturbExchanges(t, c, readExchanges(t, dir)) })
			})
		})
	}
	if all.Wait(); !t.Failed() {
		c.check(t)
	}
}

// routeCoverage records what the experiments have seen of each route.
type routeCoverage struct {
	mu                sync.Mutex
	served, succeeded map[route]bool
	leftRemains       sync.Map // by the name of the exception
}

func (c *routeCoverage) note(set map[route]bool, r route) {
	c.mu.Lock()
	defer c.mu.Unlock()
	set[mergeSettings(r)] = true
}

// mergeSettings returns the same route for all settings documents in one place, because they share a handler.
func mergeSettings(r route) route {
	dir, id := path.Split(r.path)
	if strings.HasSuffix(dir, "/services/") && slices.Contains(settings.GlobalDocumentIDs(), id) || strings.HasSuffix(dir, "/server-default/properties/") {
		r.path = dir + "{}"
	}
	return r
}

// check requires a successful exchange for each route, even for GET, which some routes use to write. It
// also requires that the lists of exceptions have no needless entry.
func (c *routeCoverage) check(t *testing.T) {
	t.Helper()
	for r := range c.served {
		switch isListed := slices.Contains(routesWithoutSuccess, r.String()); {
		case !c.succeeded[r] && !isListed:
			t.Errorf("no request for %s succeeds: add one to testdata/atomic", r)
		case c.succeeded[r] && isListed:
			t.Errorf("a request for %s succeeds: remove it from routesWithoutSuccess", r)
		}
	}
	for name, e := range exceptions {
		if _, isNeeded := c.leftRemains.Load(name); e.allowsRemains() && !isNeeded {
			t.Errorf("%s leaves no remains: remove them from its exception", name)
		}
	}
}

// disturbExchanges sends the exchanges to a new member, and runs the experiments for each one that writes.
func disturbExchanges(t *testing.T, c *routeCoverage, exchanges []exchange) {
	m := startSimulated(t)
	served := listServedRoutes(m.member)
	maps.Copy(served, listForms())
	for r := range served {
		c.note(c.served, r)
	}
	variables := map[string]string{"user": m.demo.User, "password": m.demo.Password}
	state := readState(t, m)
	var previous recording
	for i, e := range exchanges {
		if strings.HasSuffix(e.path, "/oauth-oidc?_action=create") || strings.Contains(e.path, "/applications/add") { // or else each experiment would generate the keys
			must(m.keys.ensureSigningKeys(t.Context()))
			state = readState(t, m)
		}
		x := &experiment{t: t, m: m, coverage: c, exchange: e, variables: maps.Clone(variables), before: state}
		if e.button != "" {
			x.exchange = fillForm(t, m, e, previous.body, variables)
		}
		if e.button != "" && strings.HasPrefix(e.path, "/XUI/") {
			x.loginForm = &e
		}
		if strings.Contains(strings.Join(e.body, ""), "${authId}") {
			x.loginStart = &exchanges[i-1]
			x.restartLogin() // the experiments with its start may have replaced the member
			if e.caller == "user" {
				x.ownSession = must(m.sessions.Session(t.Context(), session.TokenID(variables["token"]))).ID
			}
		}
		applied := m.store.Applied()
		got, writes := x.sendCounting()
		if strconv.Itoa(got.status) != e.status {
			t.Fatalf("%s: status %d, want %s: %.500s", e.position, got.status, e.status, got.text())
		}
		x.route = matchRoute(served, got.request, m.config.HTTP.Path)
		x.exceptionName = e.method + " " + e.path
		if _, exists := exceptions[x.exceptionName]; !exists {
			x.exceptionName = x.route.String()
		}
		x.allowed = exceptions[x.exceptionName]
		if x.isAcknowledgment(got) {
			c.note(c.succeeded, x.route)
		}
		if synctest.Wait(); m.store.Applied() != applied {
			state = x.inspect("without a fault")
			x.complete = x.changesIn(state)
			m.keepsID = strings.Contains(e.path, "/sojourn/members")
			x.run(writes)
			m.restore(t, state)
			state = m.trimHistory(t, state)
		}
		capture(t, e, got, variables)
		previous = got
		if m.holdIfClientSide(session.TokenID(variables["token"])) {
			state = readState(t, m)
		}
	}
}

// matchRoute returns the most specific route that serves r. If there is none, it returns r's own path.
func matchRoute(served map[route]bool, r *http.Request, contextPath string) route {
	requested := route{method: r.Method, path: strings.TrimSuffix(strings.TrimPrefix(r.URL.Path, contextPath), "/"), action: r.URL.Query().Get("_action")}
	best := requested
	fewest := len(requested.path)
	for candidate := range served {
		matches := slices.EqualFunc(strings.Split(candidate.path, "/"), strings.Split(requested.path, "/"), func(want, got string) bool { return want == got || want == "{}" })
		if parameters := strings.Count(candidate.path, "{}"); matches && candidate.method == r.Method && candidate.action == requested.action && parameters < fewest {
			best = candidate
			fewest = parameters
		}
	}
	return best
}

// The values of the variable "copy", by which the requests of a race can compete for a unique value under
// different names. A difference masks both.
const (
	firstCopy  = "1111111111"
	secondCopy = "2222222222"
)

// experiment repeats one exchange from one state.
type experiment struct {
	t             *testing.T
	m             *simulatedMember
	coverage      *routeCoverage
	exchange      exchange
	route         route
	allowed       exception
	exceptionName string // the key of allowed in exceptions
	variables     map[string]string
	before        storeState
	complete      difference // what the undisturbed request changes
	// loginStart is the exchange that starts the login which this one continues, if any. A backup does not
	// hold logins in progress.
	loginStart *exchange
	loginForm  *exchange  // the unfilled exchange, if its form continues a login
	ownSession session.ID // of the user who continues a login, if any
	restoredAt uint64     // the raft index at which the store last had the state before
}

// reset returns to the state before the exchange.
func (x *experiment) reset() {
	if x.m.store.Applied() != x.restoredAt {
		x.m.restore(x.t, x.before)
		x.restoredAt = x.m.store.Applied()
	}
	x.restartLogin()
}

// restartLogin starts the login that the exchange continues, if there is one.
func (x *experiment) restartLogin() {
	if e := x.loginForm; e != nil {
		x.exchange = fillForm(x.t, x.m, *e, "", x.variables)
	}
	if e := x.loginStart; e != nil {
		capture(x.t, *e, must(e.send(x.t.Context(), x.m.transport, x.m.member, x.variables)), x.variables)
	}
}

// send returns the status 0 if the caller has hung up.
func (x *experiment) send(ctx context.Context, whichCopy string) recording {
	variables := maps.Clone(x.variables)
	variables["copy"] = whichCopy
	got, err := x.exchange.send(ctx, x.m.transport, x.m.member, variables)
	if err != nil && ctx.Err() == nil {
		x.errorf("%v", err)
	}
	return got
}

// sendCounting also returns the number of store writes, which includes those that jobs make while the request
// is open.
func (x *experiment) sendCounting() (recording, int32) {
	var writes atomic.Int32
	x.m.interceptor.Store(new(func(at moment) error {
		if at == beforeCommit {
			writes.Add(1)
		}
		return nil
	}))
	defer x.m.interceptor.Store(nil)
	got := x.send(x.t.Context(), firstCopy)
	return got, writes.Load()
}

func (x *experiment) errorf(format string, args ...any) {
	x.t.Errorf("%s: %s: %s", x.exchange.position, x.route, fmt.Sprintf(format, args...))
}

// inspect waits for the jobs, checks the invariants and returns the state.
func (x *experiment) inspect(circumstance string) storeState {
	x.m.settle(x.t)
	if x.m.store.Applied() == x.restoredAt {
		return x.before
	}
	state := readState(x.t, x.m)
	for _, violation := range state.findViolations() {
		x.errorf("%s: %s", circumstance, violation)
	}
	return state
}

func (x *experiment) changesIn(state storeState) difference {
	changes := state.since(x.before, x.ownSession)
	return changes.without(changes.matching(x.allowed.bestEffort))
}

// fault is what happens at one store write.
type fault struct {
	name    string
	at      moment
	fails   bool // the write returns an error
	hangsUp bool // the request's context is canceled
	// lasts makes all later writes fail too, so that not even code that ignores the cancellation continues.
	lasts bool
}

var faults = []fault{
	{name: "a failure", at: beforeCommit, fails: true},
	{name: "a failure", at: afterCommit, fails: true},
	{name: "a cancellation", at: beforeCommit, hangsUp: true},
	{name: "a cancellation", at: afterCommit, hangsUp: true},
	{name: "a crash", at: beforeCommit, fails: true, hangsUp: true, lasts: true},
}

// run must follow the undisturbed request, which has made the given number of writes.
func (x *experiment) run(writes int32) {
	repeated := x.send(x.t.Context(), secondCopy)
	twice := x.changesIn(x.inspect("sent twice"))
	for n := int32(1); n <= writes; n++ {
		for _, f := range faults {
			x.interrupt(f, n)
		}
		x.race(overtaken, n, repeated.status, twice)
		x.race(abreast, n, repeated.status, twice)
		x.raceWithDeletion(n, repeated.request)
	}
}

// interrupt injects f at the nth write.
func (x *experiment) interrupt(f fault, n int32) {
	x.reset()
	ctx, hangUp := context.WithCancel(x.t.Context())
	defer hangUp()
	var writes atomic.Int32
	x.m.interceptor.Store(new(func(at moment) error {
		if at != f.at {
			return nil
		}
		if nth := writes.Add(1); nth < n || nth > n && !f.lasts {
			return nil
		}
		if f.hangsUp {
			hangUp()
			time.Sleep(time.Millisecond) // until the server has noticed
		}
		if f.fails {
			return record.UnknownOutcome("the test has failed this write")
		}
		return nil
	}))
	got := x.send(ctx, firstCopy)
	if f.lasts {
		time.Sleep(time.Second)
	}
	x.m.interceptor.Store(nil)
	circumstance := fmt.Sprintf("%s %s write %d", f.name, f.at, n)
	changes := x.changesIn(x.inspect(circumstance))
	switch {
	case slices.Equal(changes, x.complete):
	case x.isAcknowledgment(got), len(changes) > 0 && !x.allowed.allowsRemains():
		x.errorf("%s: status %d, but the change lacks:%v\nand adds:%v", circumstance, got.status, x.complete.without(changes), changes.without(x.complete))
	case len(changes) > 0:
		x.checkRemains(circumstance, changes)
	}
}

func (x *experiment) isAcknowledgment(got recording) bool {
	return strconv.Itoa(got.status) == x.exchange.status && got.status < http.StatusBadRequest
}

// checkRemains checks a part of a change against the route's exception, and that repeating the request adds the rest.
func (x *experiment) checkRemains(circumstance string, changes difference) {
	x.coverage.leftRemains.Store(x.exceptionName, true)
	others := changes.without(changes.matching(x.allowed.remains))
	for _, pattern := range x.allowed.wholes {
		part := changes.matching(pattern)
		if len(part) > 0 && !slices.Equal(part, x.complete.matching(pattern)) {
			x.errorf("%s: the change of %s is only:%v", circumstance, pattern, part)
		}
		others = others.without(part)
	}
	if len(others) > 0 {
		x.errorf("%s: the request has failed, but leaves:%v", circumstance, others)
	}
	got := x.send(x.t.Context(), firstCopy)
	circumstance += " and a repetition"
	if missing := x.complete.without(x.changesIn(x.inspect(circumstance))); len(missing) > 0 || !x.isAcknowledgment(got) {
		x.errorf("%s: status %d, and the change lacks:%v", circumstance, got.status, missing)
	}
}

// raceKind says what happens to a request that is about to write when a second one starts.
type raceKind string

const (
	overtaken raceKind = "overtaken" // it waits until the second request has finished, or waits for the first
	abreast   raceKind = "abreast"   // it waits until the second request has come as far, and both continue
)

// race starts a second request before the nth write of the first. The outcome must be that of two requests in
// sequence, which is twice, or that of one request if the other is refused.
func (x *experiment) race(kind raceKind, n int32, repeatedStatus int, twice difference) {
	x.reset()
	var writes atomic.Int32
	rival := make(chan recording, 1)
	x.m.interceptor.Store(new(func(at moment) error {
		if at != beforeCommit {
			return nil
		}
		nth := writes.Add(1)
		if nth == n {
			go func() { rival <- x.send(x.t.Context(), secondCopy) }()
		}
		if nth == n || nth == 2*n && kind == abreast {
			time.Sleep(time.Millisecond)
		}
		return nil
	}))
	first := x.send(x.t.Context(), firstCopy)
	x.m.settle(x.t)
	x.m.interceptor.Store(nil)
	if writes.Load() < n { // the nth write was a job's
		return
	}
	second := <-rival
	circumstance := fmt.Sprintf("a race, %s at write %d, with the statuses %d and %d", kind, n, first.status, second.status)
	expected := slices.DeleteFunc([]int{first.status, second.status}, func(status int) bool { return strconv.Itoa(status) != x.exchange.status })
	switch {
	case len(expected) == 0, first.status == http.StatusInternalServerError, second.status == http.StatusInternalServerError:
		x.errorf("%s: want one %s and no internal error", circumstance, x.exchange.status)
	case first.status == http.StatusCreated && second.status == http.StatusCreated && repeatedStatus != http.StatusCreated:
		x.errorf("%s: both requests claim to have created the object", circumstance)
	}
	changes := x.changesIn(x.inspect(circumstance))
	if (len(expected) == 1 || x.allowed.merges) && slices.Equal(changes, x.complete) {
		return
	}
	if x.allowed.merges && slices.Equal(changes.without(x.complete.matching(x.allowed.duplicates)), x.complete) {
		return
	}
	missing := twice.without(changes)
	added := changes.without(twice)
	added = added.without(x.complete.matching(x.allowed.duplicates))
	if varying := x.allowed.varies; len(missing.matching(varying)) == len(added.matching(varying)) {
		missing = missing.without(missing.matching(varying))
		added = added.without(added.matching(varying))
	}
	if len(missing)+len(added) > 0 {
		x.errorf("%s: compared with two requests in sequence, the change lacks:%v\nand adds:%v", circumstance, missing, added)
	}
}

// raceWithDeletion deletes the subrealm of the request r, or else the user who logs in, before the nth write.
// Only the invariants must hold then.
func (x *experiment) raceWithDeletion(n int32, r *http.Request) {
	deletion := exchange{caller: "operator", method: http.MethodDelete}
	switch username := r.Header.Get("X-OpenAM-Username"); {
	case strings.Contains(r.URL.Path, "/realms/beta/"):
		deletion.path = "/json/global-config/realms/L2JldGE"
	case username != "":
		deletion.path = "/json/realms/root/users/" + username
	default:
		return
	}
	x.reset()
	var writes atomic.Int32
	x.m.interceptor.Store(new(func(at moment) error {
		if at == beforeCommit && writes.Add(1) == n {
			got, err := deletion.send(x.t.Context(), x.m.transport, x.m.member, nil)
			isWaiting := n > 1 && strings.Contains(got.body, "still being deleted") // for a job whose write is held here
			if err != nil || got.status >= http.StatusInternalServerError && !isWaiting {
				x.errorf("DELETE %s: status %d, error %v", deletion.path, got.status, err)
			}
		}
		return nil
	}))
	x.send(x.t.Context(), firstCopy)
	x.m.interceptor.Store(nil)
	x.inspect(fmt.Sprintf("DELETE %s before write %d", deletion.path, n))
}
