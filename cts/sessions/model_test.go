package sessions_test

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cts"
	"sojourn/cts/clientside"
	"sojourn/cts/ctstest"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// entry is a session in the reference model.
type entry struct {
	token      session.TokenID
	x          session.Session // as it was created
	user       string
	held       bool
	max, idle  time.Duration // zero for none
	created    time.Time
	last       time.Time
	level      int
	trees      []string
	properties map[string]string
	over       bool
}

func (e *entry) end() time.Time {
	ends := []time.Time{}
	if e.max > 0 {
		ends = append(ends, e.created.Add(e.max))
	}
	if e.idle > 0 {
		ends = append(ends, e.last.Add(e.idle))
	}
	if len(ends) == 0 {
		return time.Time{}
	}
	return slices.MinFunc(ends, time.Time.Compare)
}

func (e *entry) lives(now time.Time) bool {
	return !e.over && (e.end().IsZero() || now.Before(e.end()))
}

// model is the reference model of the session life cycle: a plain list of sessions.
type model struct {
	ctx           context.Context
	s             *sessions.Service
	clock         *ctstest.Clock
	run           uint16 // each run has its own realm in the store
	all           []*entry
	n             byte
	hasClientSide bool                 // a client-side session has been created
	revokedBefore map[string]time.Time // by user: sessions created before this time are revoked
}

func (m *model) realm() realm.Name { return realm.Name(fmt.Sprintf("/alpha%d", m.run)) }

func (m *model) users() []string { return []string{"demo", "else"} }

// live returns the live server-side sessions of a user, except but, in order of creation.
func (m *model) live(user string, but *entry) []*entry {
	var live []*entry
	for _, e := range m.all {
		if e.user == user && !e.held && e != but && e.lives(m.clock.Now()) {
			live = append(live, e)
		}
	}
	return live
}

func (m *model) pick(t *rapid.T, name string) *entry {
	if len(m.all) == 0 {
		t.Skip("no session")
	}
	return m.all[rapid.IntRange(0, len(m.all)-1).Draw(t, name)]
}

func (m *model) create(t *rapid.T) {
	if m.n == 250 {
		t.Skip("too many sessions")
	}
	m.n++
	minutes := func(name string, from int) time.Duration {
		return time.Duration(rapid.IntRange(from, 90).Draw(t, name)) * time.Minute
	}
	e := &entry{
		user: rapid.SampledFrom(m.users()).Draw(t, "user"), held: rapid.Bool().Draw(t, "client-side"),
		created: m.clock.Now(), last: m.clock.Now(), max: minutes("max", 0), idle: minutes("idle", 0),
		level: rapid.IntRange(0, 3).Draw(t, "level"), trees: []string{rapid.SampledFrom([]string{"A", "B"}).Draw(t, "tree")},
		properties: map[string]string{"own": fmt.Sprint(m.n), "AMCtxId": fmt.Sprint("ctx-", m.n)},
	}
	c := createRequest(m.n, e.user, func(s *session.Session) {
		s.Principal.Realm = m.realm()
		binary.BigEndian.PutUint16(s.Journey[1:], m.run)
		s.ID = tokenKeys().SessionID(s.Journey)
	})
	c.ClientSide = e.held
	c.Session.Created, c.Session.LastAccess = e.created, e.created
	c.Session.Policy = session.Policy{MaxSession: e.max, MaxIdle: e.idle}
	c.Session.AuthLevel, c.Session.Trees, c.Session.Properties = e.level, e.trees, maps.Clone(e.properties)
	c.Quota = realm.Quota{
		Limit:  rapid.IntRange(0, 3).Draw(t, "limit"),
		Action: rapid.SampledFrom([]realm.QuotaAction{realm.DenyAccess, realm.DestroyOldest, realm.DestroyNextExpiring, realm.DestroyAllOld}).Draw(t, "action"),
	}
	var old *entry
	if upgrade := rapid.IntRange(-3, len(m.all)-1).Draw(t, "upgrades"); upgrade >= 0 {
		if old = m.all[upgrade]; old.user != e.user || !old.lives(m.clock.Now()) {
			old = nil
		}
	}
	if old != nil {
		current, err := m.s.Session(m.ctx, old.token)
		if err != nil {
			t.Fatal(err)
		}
		c.Session = c.Session.UpgradedFrom(current)
		c.Replaces, c.KeepReplaced = &current, rapid.Bool().Draw(t, "keeps")
		merged := maps.Clone(old.properties)
		maps.Copy(merged, e.properties)
		if old.held && merged[session.PropertyOIDCSessionID] == "" { // it may have OAuth grants
			merged[session.PropertyOIDCSessionID] = old.x.ID.String()
		}
		e.properties, e.level = merged, max(e.level, old.level)
		older := slices.DeleteFunc(slices.Clone(old.trees), func(name string) bool { return name == e.trees[0] })
		e.trees = append(older, e.trees[0]) // in order of last use
	}
	made, err := m.s.Create(m.ctx, c)
	m.hasClientSide = m.hasClientSide || e.held
	if e.held { // no idle timeout, no unlimited lifetime, no quota
		e.idle = 0
		if e.max == 0 {
			e.max = session.MaxClientSideLifetime
		}
		// A login immediately after all sessions were ended counts as created at the cutoff.
		if barred := m.revokedBefore[e.user]; e.created.Before(barred) && !e.created.Before(barred.Add(-2*time.Second)) {
			e.created, e.last = barred, barred
		}
		e.max -= time.Duration(e.created.Nanosecond()) // the expiry is rounded down to a second
		if e.created.Before(m.revokedBefore[e.user]) {
			if !errors.Is(err, session.ErrNotFound) {
				t.Fatalf("Create for a user who was just deleted = %v, want ErrNotFound", err)
			}
			return
		}
	} else if !m.admits(t, e, c, old, err) {
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	if old != nil && !c.KeepReplaced && !e.held { // if the new session is client-side, the old one ends later
		old.over = true
	}
	e.token, e.x = made.Token, made.Session
	m.all = append(m.all, e)
}

// admits applies the quota to the model, and reports whether the new session is allowed.
func (m *model) admits(t *rapid.T, e *entry, c session.CreateRequest, old *entry, err error) bool {
	gone := old
	if c.KeepReplaced || old != nil && old.held {
		gone = nil
	}
	live := m.live(e.user, gone)
	over := len(live) + 1 - c.Quota.Limit
	if c.Quota.Limit == 0 || over <= 0 {
		return true
	}
	switch c.Quota.Action {
	case realm.DenyAccess:
		if !errors.Is(err, session.ErrQuotaExceeded) {
			t.Fatalf("Create beyond the quota = %v, want ErrQuotaExceeded", err)
		}
		return false
	case realm.DestroyAllOld:
		over = len(live)
	case realm.DestroyNextExpiring:
		slices.SortStableFunc(live, func(a, b *entry) int {
			if a.end().IsZero() || b.end().IsZero() {
				return cmp.Compare(bit(a.end().IsZero()), bit(b.end().IsZero()))
			}
			return a.end().Compare(b.end())
		})
	case realm.DestroyOldest:
	}
	for _, x := range live[:min(over, len(live))] {
		x.over = true
	}
	return true
}

func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}

func (m *model) touch(t *rapid.T) {
	e := m.pick(t, "touched")
	if !e.lives(m.clock.Now()) {
		return
	}
	m.s.Touch(e.x, m.clock.Now())
	if !e.held {
		e.last = m.clock.Now()
	}
}

func (m *model) property(t *rapid.T) {
	e := m.pick(t, "changed")
	name, value := rapid.SampledFrom([]string{"p", "q"}).Draw(t, "name"), rapid.SampledFrom([]string{"", "1", "2"}).Draw(t, "value")
	_, err := m.s.SetProperties(m.ctx, e.x, map[string]string{name: value}, "")
	switch {
	case e.held:
		if !errors.Is(err, session.ErrClientSide) {
			t.Fatalf("SetProperties on a client-side session = %v, want ErrClientSide", err)
		}
	case !e.lives(m.clock.Now()):
		if !errors.Is(err, session.ErrNotFound) {
			t.Fatalf("SetProperties on an ended session = %v, want ErrNotFound", err)
		}
	case err != nil:
		t.Fatal(err)
	case value == "":
		delete(e.properties, name)
	default:
		e.properties[name] = value
	}
}

func (m *model) end(t *rapid.T) {
	e := m.pick(t, "ended")
	if _, err := m.s.End(m.ctx, session.Cause{Reason: session.Logout}, e.x); err != nil {
		t.Fatal(err)
	}
	e.over = true
}

func (m *model) endByHandle(t *rapid.T) {
	a, b := m.pick(t, "one"), m.pick(t, "another")
	gone, err := m.s.EndByHandle(m.ctx, session.Cause{Reason: session.Destroyed}, a.x.Handle(), b.x.Handle())
	if err != nil || slices.Contains(gone, false) {
		t.Fatal(gone, err)
	}
	a.over, b.over = true, true
}

func (m *model) endAllOf(t *rapid.T) {
	user, now := rapid.SampledFrom(m.users()).Draw(t, "user"), m.clock.Now()
	do, at := endAllOf(m.s), now.Add(2*time.Second)
	expels := rapid.Bool().Draw(t, "expel")
	if expels {
		do, at = endByDeleting(m.s), now.Add(4*time.Second)
	}
	if err := do(m.ctx, session.Cause{Reason: session.Destroyed}, m.realm(), strings.ToUpper(user)); err != nil {
		t.Fatal(err)
	}
	if (m.hasClientSide || !expels) && at.After(m.revokedBefore[user]) { // otherwise no cutoff is written
		m.revokedBefore[user] = at
	}
	for _, e := range m.all {
		if e.user == user && (!e.held || e.created.Before(at)) {
			e.over = true
		}
	}
}

func (m *model) wait(t *rapid.T) {
	m.clock.Advance(time.Duration(rapid.IntRange(1, 40).Draw(t, "minutes")) * time.Minute)
}

// check compares the observable state of all sessions with the model.
func (m *model) check(t *rapid.T) {
	m.clock.Advance(time.Second + time.Millisecond) // no two operations have the same time
	listed := map[session.ID]bool{}
	for _, user := range m.users() {
		all, err := m.s.ListByUser(m.ctx, m.realm(), user, session.ID{}, 1000)
		if err != nil {
			t.Fatal(err)
		}
		for _, x := range all {
			listed[x.ID] = true
		}
	}
	for i, e := range m.all {
		lives := e.lives(m.clock.Now())
		x, err := m.s.Session(m.ctx, e.token)
		switch {
		case !lives && !errors.Is(err, session.ErrNotFound):
			t.Fatalf("lookup of the ended session %d = %v, want ErrNotFound", i, err)
		case lives && err != nil:
			t.Fatalf("lookup of the live session %d: %v", i, err)
		case listed[e.x.ID] != (lives && !e.held):
			t.Fatalf("session %d is live: %t, client-side: %t, listed: %t; want only live server-side sessions listed", i, lives, e.held, listed[e.x.ID])
		case lives && (!maps.Equal(x.Properties, e.properties) || x.AuthLevel != e.level || !slices.Equal(x.Trees, e.trees) ||
			!x.LastAccess.Equal(e.last.Truncate(time.Microsecond)) || !x.Expires().Equal(e.end())):
			t.Fatalf("session %d is %+v, ends at %v; want %+v, %v", i, x, x.Expires(), e, e.end())
		}
	}
}

// TestSessionsMatchModel applies random operations to server-side and client-side sessions, and compares the results with the
// reference model.
func TestSessionsMatchModel(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	keys := clientSideKeys(t, 1, 1)
	clock := ctstest.NewClock(noon)
	store := ctstest.Open(t, cts.Config{Now: clock.Now})
	run := uint16(0)
	rapid.Check(t, func(rt *rapid.T) {
		run++
		clock.Advance(time.Hour - time.Duration(clock.Now().UnixNano())%time.Hour)
		w := &model{ctx: t.Context(), clock: clock, run: run, revokedBefore: map[string]time.Time{}}
		var err error
		w.s, err = sessions.New(sessions.Config{
			Store: store, Keys: tokenKeys, ClientSideKeys: func() *clientside.Keys { return keys },
			Realms: realms{},
			Audit:  slog.New(slog.DiscardHandler),
			Now:    clock.Now, Rand: rand.New(rand.NewSource(int64(run))), //nolint:gosec // test randomness
		})
		if err != nil {
			rt.Fatal(err)
		}
		rt.Repeat(map[string]func(*rapid.T){
			"create": w.create, "create again": w.create, "touch": w.touch, "property": w.property, "end": w.end,
			"by handle": w.endByHandle, "all of a user": w.endAllOf, "wait": w.wait, "": w.check,
		})
	})
}
