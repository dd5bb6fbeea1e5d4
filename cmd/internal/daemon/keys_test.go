package daemon

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"sojourn/actors/journey"
	"sojourn/cmd/internal/secret"
	"sojourn/cts"
	"sojourn/cts/clientside"
	"sojourn/cts/ctstest"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// lagging is a store of which each member knows a part: a write that returns has
// reached all of them, and one that fails may have reached some, later or never.
type lagging struct {
	log      []realm.Document
	applied  []int
	managers []*keyManager
	// outcome says how the next write goes; nil: well.
	outcome func() outcome
}

type outcome int

const (
	done outcome = iota
	lost         // it never was
	late         // it is in the log, and nobody has waited for the others
)

var errLost = &unavailable.Error{Reason: "the leader has changed"}

func (l *lagging) last(id string, applied int) (realm.Document, error) {
	for _, d := range slices.Backward(l.log[:applied]) {
		if d.ID == id {
			return d, nil
		}
	}
	return realm.Document{}, realm.ErrNoDocument
}

func (l *lagging) put(d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	how := done
	if l.outcome != nil {
		how = l.outcome()
	}
	if how == lost {
		return realm.Document{}, false, errLost
	}
	was, err := l.last(d.ID, len(l.log))
	if p.IfNoneMatch && err == nil || p.IfMatch != "" && was.Rev != p.IfMatch {
		return realm.Document{}, false, realm.ErrConflict
	}
	d.Rev = strconv.Itoa(len(l.log) + 1)
	l.log = append(l.log, d)
	if how == late {
		return realm.Document{}, false, errLost
	}
	for member := range l.applied {
		l.apply(member, len(l.log))
	}
	return d, was.Rev == "", nil
}

func (l *lagging) apply(member, to int) {
	if l.applied[member] < to {
		l.applied[member] = to
		l.managers[member].OnDocumentChange(realm.KindKeys)
	}
}

// part is the store as one member knows it.
type part struct {
	*lagging
	member int
}

func (p part) Document(_ context.Context, _ realm.DocumentKind, _ realm.Name, id string) (realm.Document, error) {
	return p.last(id, p.applied[p.member])
}

func (p part) Documents(_ context.Context, kind realm.DocumentKind, _ realm.Name) (all []realm.Document, err error) {
	for _, purpose := range clientside.RingIDs() {
		if d, err := p.last(string(purpose), p.applied[p.member]); err == nil && kind == realm.KindKeys {
			all = append(all, d)
		}
	}
	return all, nil
}

func (p part) PutDocument(_ context.Context, d realm.Document, c realm.Precondition) (realm.Document, bool, error) {
	return p.put(d, c)
}

// oneRealm has settings for the root realm.
type oneRealm struct{ settings realm.Settings }

func (o *oneRealm) SettingsIncludingInactive(_ context.Context, r realm.Name) (*realm.Settings, error) {
	if r != realm.Root {
		return nil, journey.ErrNoRealm
	}
	return &o.settings, nil
}

func (o *oneRealm) MaxAccessTokenLifetime(context.Context, realm.Name) (time.Duration, error) {
	if o.settings.Provider == nil {
		return 0, nil
	}
	return o.settings.Provider.AccessTokenLifetime, nil
}

func (o *oneRealm) MaxTokenLifetime(context.Context, realm.Name) (time.Duration, error) {
	if o.settings.Provider == nil {
		return 0, nil
	}
	return o.settings.Provider.RefreshTokenLifetime, nil
}

func testSecret(t *testing.T) secret.Secret {
	t.Helper()
	text, err := secret.Generate(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	s, err := secret.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func testManager(t *testing.T, d documentStore, s secret.Secret, log *slog.Logger) *keyManager {
	t.Helper()
	k, err := newKeyManager(keysConfig{
		Documents: d, CheckQuorum: func(context.Context) error { return nil }, Secret: s, Log: log,
		Realms: &oneRealm{realm.DefaultSettings()},
	})
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func newLagging(t *testing.T, members int) *lagging {
	t.Helper()
	l, s := &lagging{applied: make([]int, members)}, testSecret(t)
	for member := range members {
		l.managers = append(l.managers, testManager(t, part{l, member}, s, slog.New(slog.DiscardHandler)))
	}
	return l
}

// Whatever happens to a rotation, and whoever takes it up again: no member ever
// uses a generation that another does not accept.
func TestNobodyMeetsAKeyThatItDoesNotHave(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		const members = 3
		l := newLagging(t, members)
		l.outcome = func() outcome { return outcome(rapid.IntRange(int(done), int(late)).Draw(rt, "outcome")) }
		for range rapid.IntRange(1, 12).Draw(rt, "steps") {
			who := rapid.IntRange(0, members-1).Draw(rt, "who")
			if rapid.Bool().Draw(rt, "rotates") {
				_, err := l.managers[who].Rotate(t.Context(), []string{string(clientside.AuthID)}, nil)
				var refused *api.ConflictError
				if err != nil && !errors.Is(err, errLost) && !errors.As(err, &refused) {
					rt.Fatal(err)
				}
			} else if l.applied[who] < len(l.log) {
				l.apply(who, l.applied[who]+1)
			}
			for _, a := range l.managers {
				for _, b := range l.managers {
					if active := a.AuthIDKeys().Active; !accepts(b.AuthIDKeys(), active) {
						rt.Fatalf("a member uses a key that another does not accept; they know %v of %d writes", l.applied, len(l.log))
					}
				}
			}
		}
	})
}

func accepts(k *wire.AuthIDKeys, key []byte) bool {
	return bytes.Equal(k.Active, key) || slices.ContainsFunc(k.Older, func(other []byte) bool { return bytes.Equal(other, key) })
}

// A rotation that nobody disturbs ends at the generation it began, also when the
// one before it was left half done.
func TestHalfARotationIsFinished(t *testing.T) {
	l := newLagging(t, 3)
	fate := []outcome{done, lost} // announced, and then the operator's member loses the leader
	l.outcome = func() outcome {
		if len(fate) == 0 {
			return done
		}
		now := fate[0]
		fate = fate[1:]
		return now
	}
	rotate := func(member int) (wire.KeyRing, error) {
		all, err := l.managers[member].Rotate(t.Context(), []string{string(clientside.AuthID)}, nil)
		if err != nil {
			return wire.KeyRing{}, err
		}
		return all[0], nil
	}
	if _, err := rotate(0); !errors.Is(err, errLost) {
		t.Fatalf("the first rotation: %v", err)
	}
	first := l.managers[2].AuthIDKeys().Active
	r, err := rotate(1)
	if err != nil || len(r.Generations) != 2 || r.Generations[1].State != wire.KeyActive || r.Generations[0].State != wire.KeyAccepted {
		t.Fatalf("the second: %+v, %v", r, err)
	}
	if len(l.log) != 3 {
		t.Errorf("%d writes: the generation must be announced once more, and used", len(l.log))
	}
	for member, k := range l.managers {
		if bytes.Equal(k.AuthIDKeys().Active, first) || !accepts(k.AuthIDKeys(), first) {
			t.Errorf("member %d still uses the first generation, or accepts it no more", member)
		}
	}
}

// twoManagers have the keys of two members, over one store.
func twoManagers(t *testing.T) (managers []*keyManager) {
	t.Helper()
	store := ctstest.Open(t, cts.Config{OnDocument: func(kind realm.DocumentKind, _ realm.Name) {
		for _, k := range managers {
			k.OnDocumentChange(kind)
		}
	}})
	s := testSecret(t)
	for range 2 {
		managers = append(managers, testManager(t, store, s, slog.New(slog.DiscardHandler)))
	}
	return managers
}

// Two operators at once make one new generation.
func TestTwoRotationsAtOnce(t *testing.T) {
	managers := twoManagers(t)
	var both sync.WaitGroup
	for _, k := range managers {
		both.Go(func() {
			r, err := k.Rotate(t.Context(), nil, nil)
			if err != nil || len(r) != len(clientside.RingIDs()) {
				t.Errorf("rotated %d rings, %v", len(r), err)
			}
		})
	}
	both.Wait()
	all, err := managers[0].Keys(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range all {
		// The second may have come when the first was through with a ring.
		if n := len(r.Generations); n < 2 || n > 3 || r.Generations[n-1].State != wire.KeyActive {
			t.Errorf("%+v", r)
		}
	}
}

// What was made before a rotation is good until its generation ends, and no
// longer; and what a member without the store makes it make with keys it has.
func TestKeysEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLagging(t, 2)
		k := l.managers[0]
		codec := clientside.New(k.ClientSideKeys, rand.Reader)
		how := realm.DefaultSettings().ClientSide
		token, err := codec.Seal(clientside.Session, how, clientside.Content{Subject: "demo"})
		if err != nil {
			t.Fatal(err)
		}
		journeyID := [16]byte{1}
		marked, id := k.SessionKeys().NewToken(journeyID, 7, "01"), k.SessionKeys().SessionID(journeyID)
		keep := time.Hour
		if _, err := k.Rotate(t.Context(), nil, &keep); err != nil {
			t.Fatal(err)
		}
		good := func() bool {
			_, err := codec.Open(clientside.Session, token)
			got, _, marking := l.managers[1].SessionKeys().Parse(marked)
			if (err == nil) != (marking == nil) || marking == nil && got != id {
				t.Errorf("opened: %v, parsed: %x %v", err, got, marking)
			}
			return err == nil
		}
		if !good() {
			t.Error("what was made before the rotation is worth nothing after it")
		}
		if again := k.SessionKeys().NewToken(journeyID, 7, "01"); again == marked || k.SessionKeys().SessionID(journeyID) != id {
			t.Error("the mark has not changed, or the session's id has")
		}
		time.Sleep(time.Hour - time.Second)
		if !good() {
			t.Error("a generation ends too early")
		}
		time.Sleep(time.Second)
		if good() {
			t.Error("a generation does not end")
		}
		for _, m := range l.managers {
			m.now = func() time.Time { return time.Now().Add(-time.Minute) }
		}
		if !good() {
			t.Error("the keys do not follow a clock that was set back")
		}
		fresh, err := codec.Seal(clientside.Session, how, clientside.Content{Subject: "demo"})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := clientside.New(l.managers[1].ClientSideKeys, rand.Reader).Open(clientside.Session, fresh); err != nil {
			t.Errorf("what the new generation has made: %v", err)
		}
	})
}

// The generation before is accepted for as long as any realm lets a journey or a
// session live.
func TestKeepIsLongEnough(t *testing.T) {
	l := newLagging(t, 1)
	k := l.managers[0]
	k.cfg.Realms.(*oneRealm).settings.MaxSession = 90 * 24 * time.Hour
	for p, want := range map[clientside.RingID]time.Duration{clientside.AuthID: 24 * time.Hour, clientside.TokenMAC: 90 * 24 * time.Hour} {
		before := time.Now().Truncate(time.Millisecond) // as a listing tells it
		all, err := k.Rotate(t.Context(), []string{string(p)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if until := all[0].Generations[0].Until; until.Before(before.Add(want)) || until.After(time.Now().Add(want)) {
			t.Errorf("%s: accepted for %s, want %s", p, until.Sub(before), want)
		}
	}
}

// Settings that want a private key get it, once, sealed, and for what they want.
func TestPrivateKeysAreMade(t *testing.T) {
	var log bytes.Buffer
	l, s := &lagging{applied: make([]int, 1)}, testSecret(t)
	k := testManager(t, part{l, 0}, s, slog.New(slog.NewTextHandler(&log, nil)))
	l.managers = []*keyManager{k}
	settings := &k.cfg.Realms.(*oneRealm).settings
	settings.ClientSideSessions = true
	settings.ClientSide.Signing = realm.ES384
	codec := clientside.New(k.ClientSideKeys, rand.Reader)
	var missing *clientside.MissingKeyError
	if _, err := codec.Seal(clientside.Session, settings.ClientSide, clientside.Content{}); !errors.As(err, &missing) {
		t.Fatalf("sealed without a key: %v", err)
	}
	for range 2 {
		if err := k.generateMissingKeys(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if len(l.log) != 2 {
		t.Errorf("%d writes for one key", len(l.log))
	}
	if _, err := codec.Seal(clientside.Session, settings.ClientSide, clientside.Content{}); err != nil {
		t.Error(err)
	}
	if _, err := codec.Seal(clientside.Journey, settings.ClientSide, clientside.Content{}); !errors.As(err, &missing) {
		t.Errorf("journeys have a key that no realm asks for: %v", err)
	}
	if _, err := k.Rotate(t.Context(), []string{string(clientside.SessionSigning)}, nil); err != nil {
		t.Fatal(err)
	}
	if _, err := codec.Seal(clientside.Session, settings.ClientSide, clientside.Content{}); err != nil {
		t.Errorf("after a rotation: %v", err)
	}
	all, err := k.Keys(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(all, func(r wire.KeyRing) bool {
		return r.Purpose == string(clientside.SessionSigning) && slices.Equal(r.Private, []string{"ES384"})
	}) {
		t.Errorf("listed %+v", all)
	}
	for _, d := range l.log {
		if bytes.Contains(d.Body, []byte("PRIVATE")) {
			t.Errorf("stored %s", d.Body)
		}
	}
	if !strings.Contains(log.String(), "keys rotated") || strings.Contains(log.String(), "AQ") && strings.Contains(log.String(), "==") {
		t.Errorf("logged %s", log.String())
	}
}

// A text of a newer key than any here is not judged while this member is cut
// off, read once it has learned of the key, and a forgery when it has them all.
func TestNewerKeys(t *testing.T) {
	l := newLagging(t, 2)
	ahead, behind := l.managers[0], l.managers[1]
	how := realm.DefaultSettings().ClientSide
	l.log = append(l.log, realm.Document{ID: string(clientside.CookieEncryption), Rev: "1", Body: []byte(
		`{"version":1,"active":2,"generations":[{"number":1,"until":"2999-01-01T00:00:00Z"},{"number":2}]}`)})
	l.apply(0, 1)
	how.Signing = realm.SigningNone
	text, err := ahead.Codec().Seal(clientside.PersistentCookie, how, clientside.Content{Subject: "demo"})
	if err != nil {
		t.Fatal(err)
	}
	var newer *clientside.NewerKeyError
	behind.cfg.CheckQuorum = func(context.Context) error { return errLost }
	if _, err := behind.Codec().Open(clientside.PersistentCookie, text); !errors.As(err, &newer) {
		t.Errorf("while cut off: %v", err)
	}
	behind.cfg.CheckQuorum = func(context.Context) error { return nil }
	if _, err := behind.Codec().Open(clientside.PersistentCookie, text); !errors.Is(err, clientside.ErrInvalidToken) {
		t.Errorf("with all keys that there are: %v", err)
	}
	behind.cfg.CheckQuorum = func(context.Context) error { l.apply(1, 1); return nil }
	if c, err := behind.Codec().Open(clientside.PersistentCookie, text); err != nil || c.Subject != "demo" {
		t.Errorf("once the key has come: %+v, %v", c, err)
	}
}

func TestRotateRefuses(t *testing.T) {
	l := newLagging(t, 1)
	k := l.managers[0]
	var refused *api.ConflictError
	if _, err := k.Rotate(t.Context(), []string{"frob"}, nil); !errors.As(err, &refused) {
		t.Errorf("a purpose that is none: %v", err)
	}
	for range clientside.MaxGenerations - 1 {
		if _, err := k.Rotate(t.Context(), []string{string(clientside.AuthID)}, nil); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := k.Rotate(t.Context(), []string{string(clientside.AuthID)}, nil); !errors.As(err, &refused) {
		t.Errorf("one generation too many: %v", err)
	}
	k.cfg.CheckQuorum = func(context.Context) error { return errLost }
	if _, err := k.Keys(t.Context()); !errors.Is(err, errLost) {
		t.Errorf("listed while cut off: %v", err)
	}
}

// The first generation is what members derived before there were any others.
func TestFirstGenerationIsOfBefore(t *testing.T) {
	l, s := &lagging{applied: make([]int, 1)}, testSecret(t)
	k := testManager(t, part{l, 0}, s, slog.New(slog.DiscardHandler))
	if !bytes.Equal(k.AuthIDKeys().Active, s.Derive(secret.AuthID)) {
		t.Error("authIds have another key")
	}
	if want := session.NewTokenKeys(s.Derive(secret.TokenSecret), s.Derive(secret.TokenMark)); k.SessionKeys().NewToken([16]byte{1}, 7, "01") != want.NewToken([16]byte{1}, 7, "01") {
		t.Error("tokens have other keys")
	}
}
