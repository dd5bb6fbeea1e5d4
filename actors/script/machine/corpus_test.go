package machine_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/script"
	"sojourn/actors/script/machine"
	"sojourn/actors/tree"
	"sojourn/internal/testenv"
)

// At least 95% of the published decision scripts reach an outcome. The others prompt forever, as they do in
// PingAM.
func TestCorpus(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs each script with several inputs")
	}
	files, published := testenv.JourneyFiles(t, "frodo")
	seen := map[string]bool{}
	reached, all := 0, 0
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		export, err := tree.DecodeExport(raw)
		if err != nil {
			t.Fatal(err)
		}
		for _, j := range export.Journeys {
			for _, s := range j.Scripts {
				if seen[s.Text] || s.Language != "JAVASCRIPT" || !strings.Contains(string(s.Attributes["context"]), "DECISION_NODE") {
					continue
				}
				seen[s.Text] = true
				all++
				evaluator := strings.Trim(string(s.Attributes["evaluatorVersion"]), `"`)
				p, err := script.NewProgram(script.Definition{Name: s.Name, Language: s.Language, Text: s.Text, Evaluator: evaluator}, nil)
				if err != nil {
					t.Fatal(err)
				}
				p.Text = merged + p.Text
				if got := walk(t.Context(), p); strings.HasPrefix(got, "outcome") {
					reached++
				} else {
					t.Logf("%s: %s: %s", filepath.Base(file), s.Name, got)
				}
			}
		}
	}
	fmt.Fprintf(t.Output(), "%d of %d scripts reach an outcome\n", reached, all)
	if published && reached*20 < all*19 {
		t.Errorf("%d of %d scripts reach an outcome", reached, all)
	}
}

// everybody is a host on which every user exists, with a value for each attribute that the script reads.
type everybody struct {
	*fakeHost

	attributes map[string][]string
	status     int
}

func (e everybody) LookupUser(name string) (*script.Identity, error) {
	return &script.Identity{Name: name, UniversalID: "id=" + name, Attributes: e.attributes}, nil
}

func (e everybody) SendRequest(script.Request) (script.Response, error) {
	return script.Response{Status: e.status, Body: `{"id":"1","success":true,"result":[{"_id":"1"}],"company":{"status":"active","members":[]}}`}, nil
}

func (e everybody) SearchUser(_, value string) (*script.Identity, error) { return e.LookupUser(value) }

func (e everybody) UpdateUser(name string, attributes map[string][]string) (*script.Identity, error) {
	maps.Copy(e.attributes, attributes)
	return e.LookupUser(name)
}

func everybodyFor(p *script.Program, value string, status int) everybody {
	e := everybody{newFakeHost(), map[string][]string{}, status}
	for _, found := range attributeNames.FindAllStringSubmatch(p.Text, -1) {
		e.attributes[found[1]] = []string{value}
	}
	return e
}

// merged stubs the functions that one deployment prepends to each of its scripts.
const merged = `function _log() {} function _fromConfig(k) { return k } function _getSecret(k) { return k } function _getVariable(k, d) { return d || '{"secretKey":"0123456789abcdef0123456789abcdef","issUuid":"1","templates":{}}' } ` +
	`function _getOutcomeForDisplay(o) { return o } function _isAuthenticated() { return true } function _getSelectedLanguage() { return "EN" } ` +
	`function _getJourneyName() { return "j" } function _getCurrentDateAsString() { return "20260301" } function _getJurisdictionCode() { return "EW" } ` +
	`function _convertStringToDate() { return new Date() } function _getUserIdFromSharedState() { return "bjensen" } function _getUserNameFromSharedState() { return "bjensen" } ` +
	`function _isValidEmail() { return true } function _isValidPhone() { return true } function _obfuscateEmail(e) { return e } function _obfuscatePhone(e) { return e } `

// earlier holds the state that some scripts expect from earlier nodes.
var earlier = map[string]any{
	"mfa-route": "sms", "companyData": `{"name":"Acme","number":"1"}`,
	"chJwtSigningKey": "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=", "chJwtEncryptionKey": "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=",
}

// device is the profile that a Device Profile Collector node stores.
var device = map[string]any{
	"identifier": "d1", "location": map[string]any{"latitude": 1.0, "longitude": 2.0},
	"metadata": map[string]any{"platform": map[string]any{"platform": "Linux", "deviceName": "pc"}, "browser": map[string]any{"userAgent": "Firefox"}},
}

var attributeNames = regexp.MustCompile(`getAttribute(?:Values)?\((?:[^,()]+,)?\s*["']([\w.-]+)["']`)

var stateKeys = regexp.MustCompile(`(?:get|getObject|isDefined)\(\s*["']([\w.-]+)["']`)

// walk runs a script with different state values until it reaches an outcome, and answers its callbacks.
func walk(ctx context.Context, p *script.Program) (last string) {
	for _, value := range []any{"1", "true", nil, 1.0, `{"authCode":"1","templates":{}}`, device} {
		w := sampleInput()
		maps.Copy(w.Parameters, map[string][]string{"code": {"1"}, "consent_request": {"e30.eyJhIjoxfQ."}, "companyNumber": {"1"}, "userId": {"bjensen"}})
		w.Session = map[string]string{"UserToken": "bjensen", "password": "p"}
		for key, value := range earlier {
			w.Shared[key], w.Transient[key] = value, value
		}
		if value != nil {
			for _, found := range stateKeys.FindAllStringSubmatch(p.Text, -1) {
				if _, there := w.Shared[found[1]]; !there {
					w.Shared[found[1]], w.Transient[found[1]] = value, value
				}
			}
		}
		transient := w.Transient
		for try := range 6 {
			limits := machine.DefaultLimits()
			limits.Time = 5 * time.Second // other tests compete for the CPU
			r, err := limits.Run(ctx, p, &w, everybodyFor(p, fmt.Sprint(value), 200+try%2))
			switch {
			case err != nil:
				if _, own := errors.AsType[*script.Error](err); !own {
					return err.Error()
				}
				last = err.Error()
			case r.Suspend != nil, r.Outcome != "":
				return "outcome " + r.Outcome
			}
			if err != nil {
				break
			}
			last = "asks again and again"
			w.SentCallbacks, w.Answers, w.Shared, w.Transient = r.Callbacks, nil, r.Shared, transient
			for _, c := range r.Callbacks {
				w.Answers = append(w.Answers, filledIn(c))
			}
		}
	}
	return last
}

func filledIn(c callback.Callback) callback.Answer {
	a := callback.Answer{Type: c.Type}
	for _, in := range c.Input {
		value := in.Value
		if value == "" {
			value = "bjensen"
		}
		a.Values = append(a.Values, value)
	}
	return a
}
