package e2e

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"sojourn/actors/callback"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// These tests cover the matrix of three journey stores and two kinds of session. Each cell of the matrix is a
// realm, and all realms share one cluster of one or three members. Each request goes to the next member in turn.

// stores specifies where a realm stores its logins in progress and its sessions.
type stores struct {
	// journeys is a value of authenticationSessionsStateManagement, client one of
	// statelessSessionsEnabled.
	journeys string
	client   bool
}

// storeMatrix returns all combinations of stores.
func storeMatrix() []stores {
	var all []stores
	for _, journeys := range []string{"In-Memory", "CTS", "JWT"} {
		all = append(all, stores{journeys, false}, stores{journeys, true})
	}
	return all
}

func (s stores) String() string {
	kept := "stored"
	if s.client {
		kept = "client"
	}
	return strings.ToLower(s.journeys) + "-" + kept
}

// matrixCluster is a cluster with a realm for each cell.
type matrixCluster struct {
	members []*member
	clients []*client.Client
	turn    atomic.Uint32
}

// matrixCell is one realm of a matrixCluster.
type matrixCell struct {
	*matrixCluster
	stores
	realm   string
	session wire.TokenID // sent with each login request; empty for none
}

// withSession returns a copy of the cell whose login requests carry a session token.
func (c *matrixCell) withSession(token wire.TokenID) *matrixCell {
	return &matrixCell{matrixCluster: c.matrixCluster, stores: c.stores, realm: c.realm, session: token}
}

// The journeys of testdata/stores.json. Login has one page, Pages has four, and Level has one page that raises the
// authentication level.
const (
	treeLogin  = "Login"
	treePages  = "Pages"
	treeLevel  = "Level"
	matrixUser = "user0"
)

// answersOfPages returns the answer to each page of treePages.
func answersOfPages() []any { return []any{matrixUser, 1, 0, cheapPassword} }

// newStage starts members and makes the realms.
func newStage(t *testing.T, members int) *matrixCluster {
	t.Helper()
	s := &matrixCluster{}
	if members == 1 {
		s.members = []*member{newMemberEnv(t).start(t)}
	} else {
		s.members = bootstrapCluster(t, members)
	}
	for _, m := range s.members {
		s.clients = append(s.clients, m.client(t))
	}
	for _, of := range storeMatrix() {
		s.build(t, of)
	}
	return s
}

// build makes the realm of a cell.
func (s *matrixCluster) build(t *testing.T, of stores) {
	t.Helper()
	c := s.cell(of)
	must(t, s.nextClient().CreateRealm(t.Context(), "/", of.String()))
	s.members[0].importJourneys(t, "stores.json", "--realm", c.realm)
	importUsersTo(t, s.nextClient(), c.realm, "user", 2)
	must(t, s.nextClient().PutSettings(t.Context(), c.realm, "session", []byte(`{"sessionPropertyWhitelist":["AMCtxId","demo.place"]}`)))
	c.setStores(t, of, "")
}

func (s *matrixCluster) cell(of stores) *matrixCell {
	return &matrixCell{matrixCluster: s, stores: of, realm: "/" + of.String()}
}

// nextClient returns the client of the next member in turn.
func (s *matrixCluster) nextClient() *client.Client {
	return s.clients[int(s.turn.Add(1))%len(s.clients)]
}

// setStores sets the stores that the realm uses for new logins and sessions. trees holds additional JSON fields for the
// settings group "trees", each preceded by a comma.
func (c *matrixCell) setStores(t *testing.T, of stores, trees string) {
	t.Helper()
	must(t, c.nextClient().PutSettings(t.Context(), c.realm, "authentication", fmt.Appendf(nil,
		`{"trees":{"authenticationSessionsStateManagement":%q%s},"general":{"statelessSessionsEnabled":%t}}`, of.journeys, trees, of.client)))
}

// start starts a login, and requires that it returns a step.
func (c *matrixCell) start(t *testing.T, tree string) wire.Step {
	t.Helper()
	return c.startWith(t, client.Journey{Tree: tree})
}

func (c *matrixCell) startWith(t *testing.T, j client.Journey) wire.Step {
	t.Helper()
	j.Realm, j.Session = c.realm, c.session
	reply, err := c.nextClient().Start(t.Context(), j)
	if err != nil || reply.Step == nil {
		t.Fatalf("start %s: %+v, %v", j.Tree, reply, err)
	}
	return *reply.Step
}

// withAnswer returns a copy of step with value in its first callback that has an input. A later PasswordCallback
// gets cheapPassword.
func withAnswer(step wire.Step, value any) wire.Step {
	step.Callbacks = slices.Clone(step.Callbacks)
	first := true
	for i, asks := range step.Callbacks {
		if len(asks.Input) == 0 {
			continue
		}
		input := slices.Clone(asks.Input)
		switch {
		case asks.Type == "PasswordCallback" && !first:
			input[0].Value = cheapPassword
		case first:
			input[0].Value = value
		}
		step.Callbacks[i] = callback.Callback{Type: asks.Type, Output: asks.Output, Input: input, ID: asks.ID, Numbered: asks.Numbered}
		first = false
	}
	return step
}

func (c *matrixCell) next(t *testing.T, step wire.Step, value any) (wire.Reply, error) {
	t.Helper()
	return c.nextClient().Answer(t.Context(), client.Journey{Realm: c.realm, Session: c.session}, withAnswer(step, value))
}

// must answers a step, and requires another step in response.
func (c *matrixCell) must(t *testing.T, step wire.Step, value any) wire.Step {
	t.Helper()
	reply, err := c.next(t, step, value)
	if err != nil || reply.Step == nil {
		t.Fatalf("answered with %v: %+v, %v; want another page", value, reply, err)
	}
	return *reply.Step
}

// finish answers a step, and requires a session in response.
func (c *matrixCell) finish(t *testing.T, step wire.Step, value any) wire.TokenID {
	t.Helper()
	reply, err := c.next(t, step, value)
	if err != nil || reply.Success == nil || reply.Success.TokenID == "" {
		t.Fatalf("the last answer: %+v, %v; want a session", reply, err)
	}
	if reply.Success.Realm != c.realm {
		t.Errorf("a success in realm %s, want %s", reply.Success.Realm, c.realm)
	}
	return reply.Success.TokenID
}

// answerPages answers the pages of treePages, starting at index from, and returns the session token.
func (c *matrixCell) answerPages(t *testing.T, step wire.Step, from int) wire.TokenID {
	t.Helper()
	answers := answersOfPages()
	for ; from < len(answers)-1; from++ {
		step = c.must(t, step, answers[from])
	}
	return c.finish(t, step, answers[from])
}

// login runs treePages.
func (c *matrixCell) login(t *testing.T) wire.TokenID {
	t.Helper()
	return c.answerPages(t, c.start(t, treePages), 0)
}

// requireOnAllMembers requires that all members report a session as valid or invalid, according to want.
func (c *matrixCell) requireOnAllMembers(t *testing.T, token wire.TokenID, want bool) {
	t.Helper()
	for i, at := range c.clients {
		v, err := at.Peek(t.Context(), token)
		if err != nil || v.Valid != want {
			t.Errorf("member %d: session valid=%t, error %v; want valid=%t", i+1, v.Valid, err, want)
		}
		if want && (v.UID != matrixUser || v.Realm != c.realm) {
			t.Errorf("member %d: a session of %q in %q, want %s in %s", i+1, v.UID, v.Realm, matrixUser, c.realm)
		}
	}
}

// isTimeout reports whether err is PingAM's error 110, which makes clients restart the login.
func isTimeout(err error) bool {
	var e *client.Error
	return errors.As(err, &e) && e.Status == 401 && slices.Contains(e.Detail, callback.Entry{Name: "errorCode", Value: "110"})
}

// isLoginFailure reports whether err is PingAM's "Login failure" error.
func isLoginFailure(err error) bool {
	var e *client.Error
	return errors.As(err, &e) && e.Status == 401 && e.Message == "Login failure"
}

// storeOf returns PingAM's name for the journey store that an authId specifies.
func storeOf(t *testing.T, id wire.SignedAuthID) string {
	t.Helper()
	parts := strings.Split(string(id), ".")
	if len(parts) != 3 {
		t.Fatalf("the authId has %d parts, want 3", len(parts))
	}
	raw, err := base64.RawURLEncoding.DecodeString(parts[1])
	must(t, err)
	var claims struct {
		SessionID string `json:"sessionId"`
	}
	must(t, json.Unmarshal(raw, &claims))
	return typeOf(t, claims.SessionID)
}

// typeOf returns the "type" extension of a session ID, which has the form random*extensions*tail.
func typeOf(t *testing.T, id string) string {
	t.Helper()
	parts := strings.SplitN(id, "*", 3)
	if len(parts) != 3 {
		t.Fatalf("a session ID of %d bytes has no extensions", len(id))
	}
	plain := strings.NewReplacer("-", "+", "_", "/", ".", "=").Replace(parts[1])
	raw, err := base64.StdEncoding.DecodeString(plain)
	must(t, err)
	for text := string(raw); len(text) >= 2; {
		var pair [2]string
		for i := range pair {
			size := int(text[0])<<8 | int(text[1])
			if len(text) < 2+size {
				t.Fatal("the extensions of a session ID are truncated")
			}
			pair[i], text = text[2:2+size], text[2+size:]
			if i == 0 && len(text) < 2 {
				t.Fatal("an extension of a session ID has no value")
			}
		}
		if pair[0] == "type" {
			return pair[1]
		}
	}
	return ""
}

// TestStoreMatrix runs all cases in all cells, over one member and over three.
func TestStoreMatrix(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries every combination of stores")
	for _, members := range []int{1, 3} {
		t.Run(fmt.Sprintf("members=%d", members), func(t *testing.T) {
			if members > 1 {
				testenv.SkipUnlessLong(t, "starts three members")
			}
			s := newStage(t, members)
			for _, of := range storeMatrix() {
				t.Run(of.String(), func(t *testing.T) {
					for _, c := range storeCases() {
						t.Run(c.name, func(t *testing.T) { c.run(t, s.cell(of)) })
					}
				})
			}
			s.checkMemberLosses(t)
		})
	}
}

// storeCase is a test that must pass in every cell.
type storeCase struct {
	name string
	run  func(*testing.T, *matrixCell)
}

func storeCases() []storeCase {
	return append(journeyCases(), sessionCases()...)
}
