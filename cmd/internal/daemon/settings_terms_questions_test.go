package daemon

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// addSingleNodeJourney adds a journey that has one node.
func (s *testServer) addSingleNodeJourney(kind string) {
	s.t.Helper()
	s.putNode(extraNodeID, kind, "{}")
	s.putJourney("Single", `{"entryNodeId":"`+extraNodeID+`","nodes":{"`+extraNodeID+`":{"nodeType":"`+kind+`","displayName":"Only","connections":{"outcome":"`+success+`"}}}}`)
}

// reply fills the inputs of a step in their order, and sends it back.
func (s *testServer) reply(a apiResponse, values ...string) apiResponse {
	s.t.Helper()
	var step struct {
		AuthID    string `json:"authId"`
		Callbacks []struct {
			Type   string           `json:"type"`
			Output []map[string]any `json:"output"`
			Input  []map[string]any `json:"input"`
		} `json:"callbacks"`
	}
	if err := json.Unmarshal([]byte(a.text), &step); err != nil {
		s.t.Fatalf("%d %s: %v", a.status, a.text, err)
	}
	for _, c := range step.Callbacks {
		for _, input := range c.Input {
			if len(values) == 0 {
				s.t.Fatalf("the step has more inputs than there are values: %s", a.text)
			}
			input["value"], values = values[0], values[1:]
		}
	}
	if len(values) > 0 {
		s.t.Fatalf("the step has no input for %q: %s", values, a.text)
	}
	body, err := json.Marshal(step)
	if err != nil {
		s.t.Fatal(err)
	}
	return s.do(http.MethodPost, alphaPath+"/authenticate", string(body))
}

// addQuestionJourneys adds two journeys: Defining stores a user's answers to security questions, and Verifying asks those
// questions.
func (s *testServer) addQuestionJourneys() {
	s.t.Helper()
	const (
		define  = "5e771265-0000-4000-8000-000000000011"
		store   = "5e771265-0000-4000-8000-000000000012"
		verify  = "5e771265-0000-4000-8000-000000000013"
		failure = "e301438c-0bd0-429c-ab0c-66126501069a"
	)
	s.putNode(usernameNodeID, "UsernameCollectorNode", "{}")
	s.putNode(define, "KbaCreateNode", "{}")
	s.putNode(store, "PatchObjectNode", "{}")
	s.putNode(verify, "KbaVerifyNode", "{}")
	s.putJourney("Defining", `{"entryNodeId":"`+usernameNodeID+`","nodes":{
		"`+usernameNodeID+`":{"nodeType":"UsernameCollectorNode","displayName":"Name","connections":{"outcome":"`+define+`"}},
		"`+define+`":{"nodeType":"KbaCreateNode","displayName":"Define","connections":{"outcome":"`+store+`"}},
		"`+store+`":{"nodeType":"PatchObjectNode","displayName":"Store","connections":{"PATCHED":"`+success+`","FAILURE":"`+failure+`"}}}}`)
	s.putJourney("Verifying", `{"entryNodeId":"`+usernameNodeID+`","nodes":{
		"`+usernameNodeID+`":{"nodeType":"UsernameCollectorNode","displayName":"Name","connections":{"outcome":"`+verify+`"}},
		"`+verify+`":{"nodeType":"KbaVerifyNode","displayName":"Verify","connections":{"true":"`+success+`","false":"`+failure+`"}}}}`)
}

// termsAndQuestionsEffects returns the tests for the settings that define terms, consents and security questions.
func termsAndQuestionsEffects() map[string]func(*testing.T, *testServer) {
	// shows checks that a node's page contains text with the settings after, but not with the settings before.
	shows := func(kind, before, after, text string) func(*testing.T, *testServer) {
		return func(t *testing.T, s *testServer) {
			s.addSingleNodeJourney(kind)
			s.set(realm.DocumentSojourn, before)
			if a := s.begin("Single"); strings.Contains(a.text, text) {
				t.Errorf("before: %d %s", a.status, a.text)
			}
			s.set(realm.DocumentSojourn, after)
			if a := s.begin("Single"); a.status != http.StatusOK || !strings.Contains(a.text, text) {
				t.Errorf("%s is not in %d %s", text, a.status, a.text)
			}
		}
	}
	const terms, questions = "AcceptTermsAndConditionsNode", "KbaCreateNode"
	return map[string]func(*testing.T, *testServer){
		"sojourn terms.version": shows(terms, `{"terms":{"texts":{"en":"Be kind."}}}`, `{"terms":{"texts":{"en":"Be kind."},"version":"2.0"}}`, `"value":"2.0"`),
		"sojourn terms.texts":   shows(terms, `{"terms":{"version":"2.0"}}`, `{"terms":{"texts":{"en":"Be kind."},"version":"2.0"}}`, "Be kind."),
		"sojourn terms.date": shows(terms, `{"terms":{"texts":{"en":"Be kind."},"version":"2.0"}}`,
			`{"terms":{"texts":{"en":"Be kind."},"version":"2.0","date":"2026-03-01"}}`, "2026-03-01"),
		"sojourn questions.texts":   shows(questions, `{}`, `{"questions":{"texts":{"a":{"en":"Your first pet?"}}}}`, "Your first pet?"),
		"sojourn consents.texts":    shows("ConsentNode", `{}`, `{"consents":{"texts":{"shop":{"en":"Our shop"}}}}`, "Our shop"),
		"sojourn questions.minimum": shows(questions, `{}`, `{"questions":{"minimum":3}}`, "IDToken3answer"),
		"sojourn questions.asked": func(t *testing.T, s *testServer) {
			s.user(func(*identity.Identity) {}) // restores the user when the test ends
			s.addQuestionJourneys()
			a := s.reply(s.reply(s.begin("Defining"), s.demo.User), "Who was your first employer?", "Acme Ltd", "My dog?", "Rex")
			if a = s.reply(a, s.demo.Password); a.status != http.StatusOK || a.field(t, "tokenId") == "" {
				t.Fatalf("defined: %d %s", a.status, a.text)
			}
			kept := s.user(nil).Attributes["kbaInfo"]
			if len(kept) != 2 || !strings.Contains(kept[0], `"questionId":"2"`) || strings.Contains(strings.ToLower(strings.Join(kept, "")), "acme") {
				t.Errorf("stored %q", kept)
			}
			verify := func(want int, answers ...string) {
				t.Helper()
				if a := s.reply(s.reply(s.begin("Verifying"), s.demo.User), answers...); a.status != want {
					t.Errorf("%q: %d %s", answers, a.status, a.text)
				}
			}
			verify(http.StatusOK, " ACMELTD")
			verify(http.StatusUnauthorized, "Acme")
			verify(http.StatusUnauthorized, "")
			s.set(realm.DocumentSojourn, `{"questions":{"asked":2}}`)
			verify(http.StatusOK, "acme ltd", "rex")
			verify(http.StatusUnauthorized, "acme ltd", "max")
		},
	}
}
