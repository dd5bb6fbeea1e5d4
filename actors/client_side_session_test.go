package actors

import (
	"errors"
	"slices"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// changeSettings changes the realm's settings.
func (m *testMember) changeSettings(settings string) {
	m.docs.Put(realm.KindSettings, "authentication", settings)
	m.catalog.Invalidate(realm.KindSettings, realm.Root)
}

const clientSideSessionSettings = `{"general":{"statelessSessionsEnabled":true}}`

// newHolders returns a member that issues client-side sessions.
func newHolders(t *testing.T) *testMember {
	t.Helper()
	m := newMember(t, time.Now)
	m.changeSettings(clientSideSessionSettings)
	return m
}

func TestClientSideSession(t *testing.T) {
	m := newHolders(t)
	first := m.start(t, "Login")
	done, err := m.answer(t, first.Ref, "demo", "secret")
	if err != nil || !done.Done.Success || !done.Done.Session.ClientSide || done.Token == "" {
		t.Fatalf("%+v %v", done, err)
	}
	again, err := m.answer(t, first.Ref, "demo", "secret")
	if err != nil || again.Token != done.Token {
		t.Errorf("a retry: got %q, %v; want the same token", again.Token, err)
	}
	if _, err := m.answer(t, first.Ref, "else", "secret"); !errors.Is(err, journey.ErrGone) {
		t.Errorf("different answers to the last step: got %v, want ErrGone", err)
	}
	if n := m.sessions.tokensIssued.Load(); n != 1 || len(m.sessions.byJourney) != 0 {
		t.Errorf("%d tokens were created and %d sessions stored, want 1 and 0", n, len(m.sessions.byJourney))
	}
}

// upgrade runs a login with the existing session old, and returns the last request and its reply.
func (m *testMember) upgrade(t *testing.T, old *session.Session) (journey.ResumeRequest, journey.Reply, error) {
	t.Helper()
	reply, err := m.Start(t.Context(), journey.StartRequest{Realm: realm.Root, Tree: "Login", Session: old, ForceAuth: true})
	if err != nil {
		t.Fatal(err)
	}
	r := resumeWith(reply.Ref, "demo", "secret")
	r.Session = old
	reply, err = m.Resume(t.Context(), r)
	return r, reply, err
}

// A session upgrade revokes the old session once the new one is committed. If the revocation fails, the client
// gets no reply until a retry revokes it.
func TestUpgradeToClientSideSession(t *testing.T) {
	for name, oldSide := range map[string]bool{"of a stored session": false, "of a client-side session": true} {
		t.Run(name, func(t *testing.T) {
			m := newHolders(t)
			old := session.Session{ID: session.ID{7}, ClientSide: oldSide, AuthLevel: 9, Trees: []string{"Other"}, Properties: map[string]string{"a": "1"}}
			old.Principal = session.Principal{Realm: realm.Root, Username: "demo", UniversalID: realm.Root.UniversalID("demo", "ou=am-config")}

			m.sessions.failRevoke.Store(true)
			request, reply, err := m.upgrade(t, &old)
			if _, away := errors.AsType[*unavailable.Error](err); !away {
				t.Fatalf("while the old session cannot be revoked: got %+v, %v; want unavailable", reply, err)
			}
			m.sessions.failRevoke.Store(false)
			reply, err = m.Resume(t.Context(), request)
			if err != nil || reply.Token == "" {
				t.Fatalf("a retry: got %+v, %v; want a session token", reply, err)
			}
			if !slices.Equal(m.sessions.revokedHandles(), []session.Handle{old.Handle()}) {
				t.Errorf("the revoked sessions are %v, want only the old session", m.sessions.revokedHandles())
			}
			if n := m.sessions.tokensIssued.Load(); n != 1 {
				t.Errorf("%d tokens were created, want 1", n)
			}

			_, reply, err = m.upgrade(t, &old)
			if err != nil {
				t.Fatal(err)
			}
			x := reply.Done.Session
			if x.AuthLevel != 9 || !slices.Equal(x.Trees, []string{"Other", "Login"}) || x.Properties["a"] != "1" || len(m.sessions.revokedHandles()) != 2 {
				t.Errorf("the new session is %+v", x)
			}
		})
	}
}

// An upgraded session inherits the cross-upgrade reference (XUSRef) of the first session.
func TestUpgradeReference(t *testing.T) {
	m := newMember(t, time.Now)
	_, reply, err := m.upgrade(t, nil)
	if err != nil || reply.Done.Session.Properties["XUSRef"] != "" {
		t.Fatalf("with the setting off: got %+v, %v; want no XUSRef", reply, err)
	}
	m.docs.Put(realm.KindSettings, "session", `{"general":{"crossUpgradeReferenceFlag":true}}`)
	m.catalog.Invalidate(realm.KindSettings, realm.Root)
	var last *session.Session
	var refs, ids []string
	for range 3 {
		_, reply, err = m.upgrade(t, last)
		if err != nil {
			t.Fatal(err)
		}
		x := reply.Done.Session
		refs, ids, last = append(refs, x.Properties["XUSRef"]), append(ids, x.Properties["AMCtxId"]), &x
	}
	if refs[0] == "" || refs[1] != refs[0] || refs[2] != refs[0] || ids[0] == ids[1] || ids[1] == ids[2] {
		t.Errorf("got the references %v for the sessions %v, want one reference and different sessions", refs, ids)
	}
}

func TestUpgradeWithoutDenylistRevokesNothing(t *testing.T) {
	m := newHolders(t)
	old := session.Session{ID: session.ID{7}, ClientSide: true}
	old.Principal = session.Principal{Realm: realm.Root, Username: "demo", UniversalID: realm.Root.UniversalID("demo", "ou=am-config")}
	m.docs.Put(realm.KindSettings, "session", `{"stateless":{"openam-session-stateless-enable-session-blacklisting":false}}`)
	m.catalog.Invalidate(realm.KindSettings, realm.Root)
	if _, reply, err := m.upgrade(t, &old); err != nil || reply.Token == "" || len(m.sessions.revokedHandles()) != 0 {
		t.Errorf("without a denylist: got %+v, %v, revoked %v; want a token and no revocation", reply, err, m.sessions.revokedHandles())
	}
}

// A login fails permanently if its session is rejected, and the old session stays valid.
func TestRefusedSession(t *testing.T) {
	for name, tt := range map[string]struct {
		err  error
		want string
	}{
		"quota": {session.ErrQuotaExceeded, "You have reached your session limit."},
		"size":  {&session.TokenSizeError{Size: 5000, Limit: session.MaxTokenBytes, Largest: []string{"groups"}}, "The session is too large."},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMember(t, time.Now)
			m.changeSettings(`{"postauthprocess":{"loginFailureUrl":["/failed"]}}`)
			old := session.Session{ID: session.ID{7}}
			old.Principal = session.Principal{Realm: realm.Root, Username: "demo", UniversalID: realm.Root.UniversalID("demo", "ou=am-config")}
			m.sessions.refuse.Store(&tt.err)
			request, reply, err := m.upgrade(t, &old)
			if err != nil || reply.Done == nil || reply.Done.Success || reply.Done.Message != tt.want || reply.Token != "" || reply.Done.URL != "/failed" {
				t.Fatalf("%+v %v", reply, err)
			}
			m.sessions.refuse.Store(nil)
			again, err := m.Resume(t.Context(), request)
			if err != nil || again.Done.Message != tt.want || again.Done.Because != reply.Done.Because {
				t.Errorf("a retry when a session could be created: got %+v, %v; want the same failure", again, err)
			}
			if len(m.sessions.revokedHandles()) != 0 || m.sessions.calls.Load() != 0 {
				t.Error("the failed login created or revoked a session")
			}
		})
	}
}
