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
	"sojourn/cluster/placement"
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

// laggingStore is a fake replicated store in which members can lag behind. A successful write has reached all members.
// A failed write may reach members later, or never.
type laggingStore struct {
	log      []realm.Document
	applied  []int
	managers []*keyManager
	// outcome returns the outcome of the next write. If it is nil, all writes succeed.
	outcome func() outcome
}

type outcome int

const (
	done outcome = iota
	lost         // the write never reaches the log
	late         // the write is in the log, but fails before the members have applied it
)

var errLost = &unavailable.Error{Reason: "the leader has changed"}

func (l *laggingStore) last(id string, applied int) (realm.Document, error) {
	for _, d := range slices.Backward(l.log[:applied]) {
		if d.ID == id {
			return d, nil
		}
	}
	return realm.Document{}, realm.ErrNoDocument
}

func (l *laggingStore) put(d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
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

func (l *laggingStore) apply(member, to int) {
	if l.applied[member] < to {
		l.applied[member] = to
		l.managers[member].OnDocumentChange(realm.KindKeys)
	}
}

// part is one member's view of the store.
type part struct {
	*laggingStore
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
		Realms: &oneRealm{realm.DefaultSettings()}, QueueRotation: func(context.Context, []rotation) error { return nil },
		Supports: func(placement.Feature) bool { return true },
	})
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func newLaggingStore(t *testing.T, members int) *laggingStore {
	t.Helper()
	l, s := &laggingStore{applied: make([]int, members)}, testSecret(t)
	for member := range members {
		l.managers = append(l.managers, testManager(t, part{l, member}, s, slog.New(slog.DiscardHandler)))
	}
	return l
}

// However a rotation fails, and whichever member retries it, no member ever uses a key generation that another
// member does not accept.
func TestRotationNeverUsesKeyUnknownToAMember(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		const members = 3
		l := newLaggingStore(t, members)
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
						rt.Fatalf("a member uses a key that another does not accept; the members have applied %v of %d writes", l.applied, len(l.log))
					}
				}
			}
		}
	})
}

func accepts(k *wire.AuthIDKeys, key []byte) bool {
	return bytes.Equal(k.Active, key) || slices.ContainsFunc(k.Older, func(other []byte) bool { return bytes.Equal(other, key) })
}

// A rotation that follows a half-finished rotation activates the generation that was already announced, instead of
// creating another.
func TestInterruptedRotationIsCompleted(t *testing.T) {
	t.Parallel()
	l := newLaggingStore(t, 3)
	fate := []outcome{done, lost} // the generation is announced, and then the member loses contact with the leader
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
		t.Fatalf("the second rotation: %+v, %v", r, err)
	}
	if len(l.log) != 3 {
		t.Errorf("got %d writes, want 3: the second rotation must announce the generation again and then activate it", len(l.log))
	}
	for member, k := range l.managers {
		if bytes.Equal(k.AuthIDKeys().Active, first) || !accepts(k.AuthIDKeys(), first) {
			t.Errorf("member %d still uses the first generation, or no longer accepts it", member)
		}
	}
}

// twoManagers returns the key managers of two members that share one store.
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

// Two concurrent rotations both succeed, and normally create only one new generation.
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
		// The second rotation may reach a key ring after the first has finished with it.
		if n := len(r.Generations); n < 2 || n > 3 || r.Generations[n-1].State != wire.KeyActive {
			t.Errorf("%+v", r)
		}
	}
}

// Tokens from before a rotation are valid until their key generation expires, and no longer. Another member
// accepts the tokens of the new generation.
func TestOldKeyGenerationExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLaggingStore(t, 2)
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
			t.Error("a token from before the rotation is invalid right after it")
		}
		if again := k.SessionKeys().NewToken(journeyID, 7, "01"); again == marked || k.SessionKeys().SessionID(journeyID) != id {
			t.Error("the rotation must change the token's MAC, but not the session ID")
		}
		time.Sleep(time.Hour - time.Second)
		if !good() {
			t.Error("the old generation expired too early")
		}
		time.Sleep(time.Second)
		if good() {
			t.Error("the old generation did not expire")
		}
		for _, m := range l.managers {
			m.now = func() time.Time { return time.Now().Add(-time.Minute) }
		}
		if !good() {
			t.Error("the old generation is still expired after the clock was set back")
		}
		fresh, err := codec.Seal(clientside.Session, how, clientside.Content{Subject: "demo"})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := clientside.New(l.managers[1].ClientSideKeys, rand.Reader).Open(clientside.Session, fresh); err != nil {
			t.Errorf("another member cannot open a token of the new generation: %v", err)
		}
	})
}

// The previous generation is accepted for the longest login or session lifetime of any realm.
func TestKeyRetentionCoversLongestLifetime(t *testing.T) {
	t.Parallel()
	l := newLaggingStore(t, 1)
	k := l.managers[0]
	k.cfg.Realms.(*oneRealm).settings.MaxSession = 90 * 24 * time.Hour
	for p, want := range map[clientside.RingID]time.Duration{clientside.AuthID: 24 * time.Hour, clientside.TokenMAC: 90 * 24 * time.Hour} {
		before := time.Now().Truncate(time.Millisecond) // the precision of the key listing
		all, err := k.Rotate(t.Context(), []string{string(p)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if until := all[0].Generations[0].Until; until.Before(before.Add(want)) || until.After(time.Now().Add(want)) {
			t.Errorf("%s: accepted for %s, want %s", p, until.Sub(before), want)
		}
	}
}

// If a realm's settings require a private key, the key is generated once, stored encrypted, and created only for
// the purpose that needs it.
func TestPrivateKeysAreGeneratedOnDemand(t *testing.T) {
	var log bytes.Buffer
	l, s := &laggingStore{applied: make([]int, 1)}, testSecret(t)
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
		t.Errorf("got %d writes for one key, want 2", len(l.log))
	}
	if _, err := codec.Seal(clientside.Session, settings.ClientSide, clientside.Content{}); err != nil {
		t.Error(err)
	}
	if _, err := codec.Seal(clientside.Journey, settings.ClientSide, clientside.Content{}); !errors.As(err, &missing) {
		t.Errorf("journeys have a private key although no realm requires one: %v", err)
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

// A member may receive a token whose key is newer than any that it knows. Without a quorum, it does not decide
// whether the token is valid. If it is up to date and still lacks the key, the token is invalid. Once the key
// arrives, it opens the token.
func TestTokenWithUnknownNewerKey(t *testing.T) {
	t.Parallel()
	l := newLaggingStore(t, 2)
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
		t.Errorf("without a quorum: got %v, want a NewerKeyError", err)
	}
	behind.cfg.CheckQuorum = func(context.Context) error { return nil }
	if _, err := behind.Codec().Open(clientside.PersistentCookie, text); !errors.Is(err, clientside.ErrInvalidToken) {
		t.Errorf("on an up-to-date member that lacks the key: got %v, want ErrInvalidToken", err)
	}
	behind.cfg.CheckQuorum = func(context.Context) error { l.apply(1, 1); return nil }
	if c, err := behind.Codec().Open(clientside.PersistentCookie, text); err != nil || c.Subject != "demo" {
		t.Errorf("after the key has arrived: %+v, %v", c, err)
	}
}

func TestRotateRefuses(t *testing.T) {
	t.Parallel()
	l := newLaggingStore(t, 1)
	k := l.managers[0]
	var refused *api.ConflictError
	if _, err := k.Rotate(t.Context(), []string{"frob"}, nil); !errors.As(err, &refused) {
		t.Errorf("unknown purpose: got %v, want a conflict", err)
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
		t.Errorf("listing keys without a quorum: got %v, want the quorum error", err)
	}
}

// The first generation has the keys that members derived from the secret before key rotation existed.
func TestFirstGenerationMatchesLegacyDerivedKeys(t *testing.T) {
	l, s := &laggingStore{applied: make([]int, 1)}, testSecret(t)
	k := testManager(t, part{l, 0}, s, slog.New(slog.DiscardHandler))
	if !bytes.Equal(k.AuthIDKeys().Active, s.Derive(secret.AuthID)) {
		t.Error("the authId key is not the one that is derived from the secret")
	}
	if want := session.NewTokenKeys(s.Derive(secret.TokenSecret), s.Derive(secret.TokenMark)); k.SessionKeys().NewToken([16]byte{1}, 7, "01") != want.NewToken([16]byte{1}, 7, "01") {
		t.Error("the session token keys are not the ones that are derived from the secret")
	}
}

// An operator revokes the keys while an ordinary rotation activates the same generation.
func TestRevocationSurvivesAConcurrentRotation(t *testing.T) {
	t.Parallel()
	k := newLaggingStore(t, 1).managers[0]
	leaked := k.AuthIDKeys().Active
	revocation := must(k.planRotation(t.Context(), clientside.AuthID, new(time.Duration(0))))
	must(k.Rotate(t.Context(), []string{string(clientside.AuthID)}, nil))
	if must(k.finishRotation(t.Context(), []rotation{revocation})); accepts(k.AuthIDKeys(), leaked) {
		t.Error("the revoked key is still accepted")
	}
}
