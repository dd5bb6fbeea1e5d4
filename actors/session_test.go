package actors

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

func TestAdministratorsSessionIsStored(t *testing.T) {
	settings := realm.DefaultSettings()
	settings.ClientSideSessions = true
	if !isClientSideSession(&settings, session.Session{}) || isClientSideSession(&settings, session.Session{Admin: true}) {
		t.Error("want server-side sessions for administrators and client-side sessions for other users")
	}
}

// TestClientSideSessionsMatchUnescapedUniversalIDs: client-side session IDs and user comparisons agree with those of members that do not
// escape universal IDs.
func TestClientSideSessionsMatchUnescapedUniversalIDs(t *testing.T) {
	id := journey.ID{1, 2, 3}
	for _, name := range []string{"Demo", "a+b@example.com", "#a"} {
		theirs := session.Principal{Realm: realm.Root, Username: name, UniversalID: "id=" + strings.ToLower(name) + ",ou=user,ou=am-config"}
		ours := session.Principal{Realm: realm.Root, Username: name, UniversalID: realm.Root.UniversalID(name, "ou=am-config")}
		if clientSideSessionSeed(id, ours) != clientSideSessionSeed(id, theirs) || !samePrincipal(ours, theirs) {
			t.Errorf("%s: %s and %s count as different sessions or users", name, ours.UniversalID, theirs.UniversalID)
		}
	}
}

// The stored final reply retains only what the response needs, including the session properties that it shows.
func TestFinalReplyStoresOnlyResponseFields(t *testing.T) {
	shown := session.Session{Properties: map[string]string{"a": "1", "b": "2"}}
	for name, tc := range map[string]struct {
		done journey.Done
		want journey.Done
	}{
		"success": {
			journey.Done{Success: true, URL: "/x", Session: shown},
			journey.Done{Success: true, URL: "/x"},
		},
		"no session":  {journey.Done{Success: true, NoSession: true}, journey.Done{Success: true, NoSession: true}},
		"failure":     {journey.Done{Message: "no", URL: "/f"}, journey.Done{Message: "no", URL: "/f"}},
		"locked out":  {journey.Done{Message: "no", Lockout: true}, journey.Done{Message: "no", Lockout: true}},
		"with detail": {journey.Done{Details: map[string]string{"k": "v"}}, journey.Done{Details: map[string]string{"k": "v"}}},
		"with properties": {
			journey.Done{
				Success: true, Session: shown, Details: map[string]string{"k": "v", "n": "old"},
				PropertyDetails: map[string]string{"n": "a", "missing": "c"},
			},
			journey.Done{Success: true, Details: map[string]string{"k": "v", "n": "1"}},
		},
		"with properties alone": {
			journey.Done{Success: true, Session: shown, PropertyDetails: map[string]string{"n": "b"}},
			journey.Done{Success: true, Details: map[string]string{"n": "2"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := newFinalReply(&Journey{stepResult: stepResult{done: &tc.done, sessionToken: "token"}}).ToReply("/r")
			want := journey.Reply{Realm: "/r", Token: "token", Done: &tc.want}
			if !reflect.DeepEqual(got, want) {
				t.Errorf("the restored reply is %+v\nwant %+v", *got.Done, *want.Done)
			}
		})
	}
}

// The last step of a session upgrade replaces the caller's session. If the store's reply is lost, the client still has the
// old token. Neither journey of this test gives a session to a request without one.
func TestRetryAfterTheCallersSessionWasReplaced(t *testing.T) {
	forEachStore(t, func(t *testing.T, in storeCase) {
		m := in.newMember(t, time.Now)
		m.docs.Put(realm.KindTree, "Account", fmt.Sprintf(`{"entryNodeId":%q,"uiConfig":{"accountLink":"Account"},"nodes":{
			%q:{"nodeType":"PageNode","connections":{"outcome":%q}},
			%q:{"nodeType":"DataStoreDecisionNode","connections":{"true":%q,"false":%q}}}}`, pageID, pageID, checkID, checkID, successNodeID, failureNodeID))
		m.docs.Put(realm.KindSettings, realm.DocumentSojourn, `{"journeys":{"allowedForLogin":["Steps"]}}`)
		m.catalog.Invalidate(realm.KindSettings, realm.Root)
		for _, name := range []string{"Account", "Login"} {
			t.Run(name, func(t *testing.T) { m.retryUpgrade(t, name) })
		}
	})
}

func (m *testMember) retryUpgrade(t *testing.T, treeName string) {
	old := &session.Session{ID: session.ID{7}}
	old.Principal = session.Principal{Realm: realm.Root, Username: "demo", UniversalID: realm.Root.UniversalID("demo", "ou=am-config")}
	page, err := m.Start(t.Context(), journey.StartRequest{
		Realm: realm.Root, Tree: treeName, Session: old, ForceAuth: true, Request: node.Request{Session: old.AllProperties()},
	})
	if err != nil {
		t.Fatal(err)
	}
	request := resumeWith(page.Ref, "demo", "secret")
	request.Session = old
	request.Request.Session = old.AllProperties()
	m.sessions.loseReply.Store(true)
	if _, err := m.Resume(t.Context(), request); !errors.As(err, new(*unavailable.Error)) {
		t.Fatalf("the first attempt: got %v, want unavailable", err)
	}

	if reply, err := m.answer(t, page.Ref, "demo", "other"); !errors.Is(err, journey.ErrGone) {
		t.Errorf("other answers: got %+v, %v; want %v", reply.Done, err, journey.ErrGone)
	}
	if reply, err := m.answer(t, page.Ref, "demo", "secret"); err != nil || reply.Token == "" {
		t.Errorf("the retry: got %+v, %v; want a session token", reply.Done, err)
	}
}
