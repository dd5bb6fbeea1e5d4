package nodes_test

import (
	"crypto/sha1"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/passkey"
	"sojourn/internal/users/passkey/passkeytest"
)

// TestCorpusJourneysReachSuccessAndFailure finds a path to success and a path to failure in each published journey whose node types are all
// supported. It tries different answers, effect results and script outcomes. An inner tree that is missing from
// the file is replaced with a stub that can succeed or fail.
func TestCorpusJourneysReachSuccessAndFailure(t *testing.T) {
	files, published := loadCorpus(t)
	complete, all := 0, 0
	for file, export := range files {
		for _, j := range export.Journeys {
			all++
			if runs(j) {
				complete++
				t.Run(file+" "+j.Tree.Name, func(t *testing.T) { walk(t, export, j) })
			}
		}
	}
	fmt.Fprintf(t.Output(), "%d of %d journeys have all their nodes here\n", complete, all)
	if published && complete*98 < all*80 {
		t.Errorf("only %d of %d journeys have no unsupported nodes", complete, all)
	}
}

// runs reports whether all node types of a journey are supported.
func runs(j tree.Journey) bool {
	for _, c := range j.Nodes {
		if _, known := nodes.Builtin().Type(c.Type); !known || hasUndefinedType(c) {
			return false
		}
	}
	return true
}

// hasUndefinedType reports whether a node has a custom (Node Designer) type whose definition was not exported with the
// journey.
func hasUndefinedType(c tree.Config) bool {
	return tree.IsDesignerType(c.Type) && c.Attributes[tree.TypeDefinitionAttribute] == nil
}

// walker searches breadth-first for the success and the failure of a journey.
type walker struct {
	t         *testing.T
	plan      *journey.Plan
	env       journey.Env
	outcomes  []string // the outcomes of all scripts
	providers []string // the identity providers that nodes offer
	counts    []string // the state keys of the retry counters
	seen      map[string]int
	won       bool
	lost      bool
	errs      []string // the reasons of failed logins
	passkey   *passkeytest.Authenticator
	device    string // the passkey, as stored in the user's profile
	keys      string // the user's keys as a thing (IoT device)
	bound     string // the user's bound device
}

// stop is a paused login. It has reached either a step or an effect whose result is not chosen yet.
type stop struct {
	state  journey.State
	step   journey.Step
	wanted any
	// take and brought are the call and the effect results that led to this stop.
	take    taking
	brought []any
}

type taking func(journey.Env) (journey.State, journey.Step, error)

// take runs a step with the given effect results. It returns false if the answers are rejected.
func (w *walker) take(take taking, brought ...any) (stop, bool) {
	at := stop{take: take, brought: brought}
	env := w.env
	env.Rand = rand.NewChaCha8([32]byte{1}) // the same random values each time the step runs
	env.RunEffect = func(now *journey.State, effect any) (any, time.Time, error) {
		if len(brought) == 0 {
			at.state, at.wanted = *now, effect
			return nil, env.Now, errors.New("nobody has said what it brings")
		}
		first := brought[0]
		brought = brought[1:]
		return first, env.Now, nil
	}
	state, step, err := take(env)
	if at.wanted == nil {
		at.state, at.step = state, step
	}
	return at, err == nil || at.wanted != nil
}

func walk(t *testing.T, export tree.Export, j tree.Journey) {
	t.Helper()
	set := (&tree.Set{Realm: "/"}).WithExport(export)
	w := &walker{t: t, seen: map[string]int{}, passkey: passkeytest.New(7)}
	w.device = registered(t, w.passkey)
	w.keys = thingKeys(t, 1)
	w.bound = `{"uuid":"3","deviceId":"device-1","key":` + compactJSON(thingPublic(1)) + `}`
	for id, c := range set.Nodes {
		if tree.BaseType(c.Type) == "ScriptedDecisionNode" {
			c.Attributes[script.ProgramAttribute] = json.RawMessage(`{"Name":"S","Text":""}`)
			var outcomes []string
			if json.Unmarshal(c.Attributes["outcomes"], &outcomes) == nil {
				w.outcomes = append(w.outcomes, outcomes...)
			}
		}
		var only []string
		if json.Unmarshal(c.Attributes["filteredProviders"], &only) == nil {
			w.providers = append(w.providers, only...)
		}
		if strings.HasPrefix(c.Type, "SocialProviderHandlerNode") {
			c.Attributes[script.ProgramAttribute] = json.RawMessage(`{"Name":"S","Text":""}`)
		}
		if c.Type == "RetryLimitDecisionNode" {
			w.counts = append(w.counts, string(id)+".retryCount")
		}
		if inner := tree.InnerTreeName(c); inner != "" && set.Trees[inner] == nil {
			passed(set, inner)
		}
		delete(c.Attributes, "origins") // these are the origins of the journey's authors
		delete(c.Attributes, "relyingPartyDomain")
		if c.Type == "DeviceBindingNode" || c.Type == "DeviceSigningVerifierNode" {
			c.Attributes["applicationIds"] = json.RawMessage(`["com.example.app"]`)
			delete(c.Attributes, "attestation") // the walker cannot produce an attestation
		}
		if c.Type == "IotAuthenticationNode" {
			c.Attributes["additionalAudienceValues"] = json.RawMessage(`["things"]`)
		}
		set.Nodes[id], _ = node.ResolvePlaceholders(c, func(string) (string, bool) { return "1", true })
	}
	slices.Sort(w.outcomes)
	w.outcomes = slices.Compact(w.outcomes)
	main := *set.Trees[j.Tree.Name]
	main.Enabled, main.InnerOnly = true, false
	w.begun(set, &main)
	set.Trees[j.Tree.Name] = &main
	plan, err := journey.Compile(set, j.Tree.Name, nodes.Builtin())
	if err != nil {
		t.Fatal(err)
	}
	settings := realm.DefaultSettings()
	settings.Terms = realm.Terms{Version: "1", Texts: map[string]string{"en": "Be kind."}}
	settings.IdentityProviders = providersOf(append(w.providers, "google")...)
	w.plan = plan
	w.env = journey.Env{
		Now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), Settings: &settings, LoginPage: "https://login.example/",
		Request: &node.Request{Parameters: map[string][]string{}, Headers: map[string][]string{"Origin": {w.passkey.Origin}}}, SuspendIDs: named{},
	}
	first, _ := w.take(func(env journey.Env) (journey.State, journey.Step, error) {
		return journey.Start(plan, env, false, nil)
	})
	w.from(first)
	// Some journeys can only fail, in PingAM too: no path leads to success, or a node on the path was exported
	// without its configuration.
	dead := slices.ContainsFunc(tree.Validate(set, j.Tree.Name, nodes.Builtin()), func(p tree.Problem) bool {
		return p.Kind == tree.KindNoSuccess || p.Kind == tree.KindMissingConfig
	})
	if !w.won && !dead {
		t.Errorf("no path led to success; failures: %q", w.errs)
	}
	if !w.lost && leads(&main, tree.Failure) {
		t.Error("no path led to failure")
	}
}

// leads reports whether any connection of the tree leads to the given node.
func leads(t *tree.Tree, to tree.NodeID) bool {
	for _, v := range t.Nodes {
		for _, next := range v.Connections {
			if next == to {
				return true
			}
		}
	}
	return false
}

type named struct{}

func (named) DeriveID(journey.ID, uint32, [16]byte) journey.SuspendedID {
	return "AAAAAAAAAAAAAAAAAAAAAAAAAAA"
}

// begun prepends a script to a tree. The script sets up the state that the caller of an inner tree would provide:
// a username and collected attributes.
func (w *walker) begun(set *tree.Set, t *tree.Tree) {
	id := tree.NodeID("00000000-0000-4000-8000-000000000000")
	set.Nodes[id] = tree.Config{ID: id, Type: "ScriptedDecisionNode", Attributes: map[string]json.RawMessage{
		"outcomes": json.RawMessage(`["begun"]`), script.ProgramAttribute: json.RawMessage(`{"Name":"S","Text":""}`),
	}}
	w.outcomes = append(w.outcomes, "begun")
	t.Nodes = maps.Clone(t.Nodes)
	t.Nodes[id] = tree.Vertex{Type: "ScriptedDecisionNode", Connections: map[tree.Outcome]tree.NodeID{"begun": t.Entry}}
	t.Entry = id
}

// passed adds a stub inner tree that succeeds or fails depending on the answer to one question.
func passed(set *tree.Set, name string) {
	id := tree.NodeID(fmt.Sprintf("00000000-0000-4000-8000-%012d", len(set.Nodes)))
	set.Nodes[id] = tree.Config{ID: id, Type: "MessageNode", Attributes: map[string]json.RawMessage{}}
	set.Trees[name] = &tree.Tree{Name: name, Enabled: true, Entry: id, Nodes: map[tree.NodeID]tree.Vertex{
		id: {Type: "MessageNode", Connections: map[tree.Outcome]tree.NodeID{node.True: tree.Success, node.False: tree.Failure}},
	}}
}

// enough limits the visits to each position in the journey, and most limits the total number of stops.
const (
	enough = 4
	most   = 20_000
)

func (w *walker) from(first stop) {
	queue := []stop{first}
	for n := 0; len(queue) > 0 && n < most && (!w.won || !w.lost); n++ {
		at := queue[0]
		queue = queue[1:]
		if done, ended := at.step.(journey.Done); ended {
			w.won = w.won || done.Success
			w.lost = w.lost || !done.Success
			if !done.Success {
				w.errs = append(w.errs, fmt.Sprint(done.Message, " ", done.Err))
			}
			continue
		}
		// A step-up returns to its node, with one more method. So does an emailed link.
		place := fmt.Sprintf("%v %T %T %v %t", at.state.Frames, at.step, at.wanted, at.state.Login.Methods, at.state.Resumed)
		for _, count := range w.counts { // the last retry is a different position from the first
			place += fmt.Sprint(" ", at.state.Values.GetNumber(count))
		}
		if w.seen[place]++; w.seen[place] > enough*(1+len(w.outcomes)) {
			continue
		}
		queue = append(queue, w.next(at)...)
	}
}

// next returns the stops that can follow at.
func (w *walker) next(at stop) []stop {
	var all []stop
	add := func(next stop, ok bool) {
		if ok {
			all = append(all, next)
		}
	}
	if at.wanted != nil {
		for _, r := range w.results(at.wanted) {
			add(w.take(at.take, append(slices.Clip(at.brought), r)...))
		}
	}
	for _, in := range w.inputs(at) {
		add(w.take(func(env journey.Env) (journey.State, journey.Step, error) {
			if ask, asks := at.step.(journey.Ask); asks {
				request := *env.Request
				request.Parameters, env.Request = redirectReturnQuery(ask.Callbacks), &request
			}
			return journey.Advance(w.plan, at.state, in, env)
		}))
	}
	return all
}

// inputs returns the inputs to try after a step.
func (w *walker) inputs(at stop) []journey.Input {
	switch step := at.step.(type) {
	case journey.Suspended:
		return []journey.Input{{Resumed: true}}
	case journey.Ask:
		var all []journey.Input
		for i := range 4 {
			given := fillCallbacks(step.Callbacks, i, at.state.Values.GetString(node.KeyOTP))
			for k, c := range step.Callbacks {
				if prompt := c.Out("prompt"); i == 1 && c.Type == callback.Name && (prompt == "Telephone Number" || prompt == "One Time Password") {
					given[k].Values[0] = "15550100"
				}
			}
			w.sign(given, i, at.state.Values)
			w.signAsThing(given, step.Callbacks, i)
			all = append(all, journey.Input{Answers: given})
		}
		return all
	}
	return nil
}

// sign fills in WebAuthn answers. Way 2 registers a new credential, and way 3 authenticates with the user's
// existing passkey.
func (w *walker) sign(given []callback.Answer, way int, state node.State) {
	data := map[string]any{"challenge": state.GetString("web-authn-challenge"), "userId": passkey.UserHandle("demo")}
	for i := range given {
		switch {
		case given[i].Type != callback.HiddenValue || data["challenge"] == "":
		case way == 2:
			given[i].Values[0] = passkeytest.New(8).Register(data)
		case way == 3:
			given[i].Values[0] = w.passkey.Authenticate(data)
		}
	}
}

// demoID is the user's universal ID.
const demoID = "id=demo,ou=user,ou=am-config"

// signAsThing answers the challenges for things and bound devices. Way 2 signs with the user's key, and way 3
// signs with another key.
func (w *walker) signAsThing(given []callback.Answer, asked []callback.Callback, way int) {
	for i, c := range asked {
		if way >= 2 && (c.Type == callback.DeviceBinding || c.Type == callback.DeviceSigning) {
			given[i] = appAnswer(w.t, byte(way-1), w.env.Now, c, map[string]any{"sub": demoID})
		}
		if id, _ := c.Out("id").(string); way >= 2 && slices.Contains([]string{"jwt-pop-authentication", "jwt-pop-registration", "client_assertion"}, id) {
			challenge, _ := c.Out("value").(string)
			given[i].Values[0] = thingToken(w.t, byte(way-1), w.env.Now, challenge, map[string]any{
				"sub": "demo", "iss": "demo", "aud": []string{"/", "things"}, "cnf": certificate{CN: "demo", For: byte(way - 1), By: trustedRootCA}.cnfClaim(w.t, byte(way-1)),
			})
		}
	}
}

// registered returns the user's passkey in its stored form.
func registered(t *testing.T, a *passkeytest.Authenticator) string {
	t.Helper()
	challenge := base64.StdEncoding.EncodeToString([]byte("challenge"))
	posted, err := passkey.ParseResponse(a.Register(map[string]any{"challenge": challenge, "userId": passkey.UserHandle("demo")}))
	if err != nil {
		t.Fatal(err)
	}
	algorithm, _ := passkey.Algorithm("ES256")
	made, err := passkey.RelyingParty{Origins: []string{a.Origin}}.Register(posted, challenge, []int{algorithm})
	if err != nil {
		t.Fatal(err)
	}
	device, err := json.Marshal(factor.Device{UUID: "1", CredentialID: made.ID, Key: made.Key, Name: "Laptop"})
	if err != nil {
		t.Fatal(err)
	}
	return string(device)
}

// fillCallbacks fills in a page. n is the index to choose in each list, and code is the one-time password that was sent
// to the user, if any.
func fillCallbacks(asked []callback.Callback, n int, code string) []callback.Answer {
	all := make([]callback.Answer, len(asked))
	for i, c := range asked {
		all[i].Type = c.Type
		for k, in := range c.Input {
			value := in.Value
			if text, ok := value.(string); ok && k == 0 {
				value = typed(c.Type, text, code)
			}
			if c.Type == callback.Choice || c.Type == callback.Confirmation {
				value = float64(n)
			}
			if offered, _ := c.Out("providers").([]any); len(offered) > 0 {
				value = offered[(len(offered)-1)*(n%2)].(map[string]any)["provider"]
			}
			if c.Type == "TermsAndConditionsCallback" || c.Type == callback.BooleanAttribute && k == 0 {
				value = n != 1
			}
			if c.Type == callback.Question {
				value = []any{fmt.Sprint("Question ", i, "?"), "blue"}[k]
			}
			all[i].Values = append(all[i].Values, value)
		}
	}
	return all
}

func typed(of callback.Type, preset, code string) string {
	switch {
	case of == callback.Password && code != "":
		return code
	case of == callback.Password || of == callback.CreatePassword:
		return "correct Horse 1"
	case of == "DeviceProfileCallback":
		return `{"identifier":"d1","metadata":{}}`
	case preset != "":
		return preset
	}
	return "demo@example.com"
}

// results returns the results to try for an effect.
func (w *walker) results(e any) []any {
	who := identity.Identity{Name: "demo", LoginCount: 25, Attributes: map[string][]string{
		"mail": {"demo@example.com"}, identity.AttributeQuestions: {`{"questionId":"1","answer":"h"}`, `{"questionId":"2","answer":"h"}`},
		identity.AttributeLinks: w.links(), "pushDeviceProfiles": {storedPhone}, "frIndexedMultivalued2": {"push"}, "thingType": {"device"}, "thingKeys": {w.keys}, "boundDevices": {w.bound}, "webauthnDeviceProfiles": {w.device}, "oathDeviceProfiles": {`{"uuid":"2","sharedSecret":"00"}`},
	}}
	found := node.UserResult{OK: true, Identity: who, UniversalID: demoID}
	switch e := e.(type) {
	case node.Authenticate:
		return []any{node.AuthenticateResult{Verdict: identity.Match, Identity: who}, node.AuthenticateResult{Verdict: identity.Mismatch, Identity: who}, node.AuthenticateResult{}}
	case node.VerifyProof, node.CheckAnswers:
		return []any{node.ProofResult{Verdict: identity.Match, Identity: who}, node.ProofResult{Identity: who}}
	case node.LDAPBind:
		return []any{node.LDAPBindResult{Verdict: identity.Match, Name: "demo"}, node.LDAPBindResult{}, node.LDAPBindResult{Verdict: identity.Locked}}
	case node.ChangePassword:
		return []any{node.PasswordChanged{Verdict: identity.Match, Identity: who}}
	case node.Authorize:
		return []any{fakeAuthorization(e)}
	case node.RedeemCredential:
		return []any{node.FederatedIdentity{Subject: "1", Raw: map[string]any{"email": "demo@example.com", "id": "1", "sub": "1"}}, node.FederatedIdentity{ErrorMessage: "away"}}
	case node.Push:
		e.Message.ID = "1"
		return []any{node.PushResult{Message: e.Message}}
	case node.FindPush:
		m := factor.PushMessage{ID: "1", User: "demo", ResponseHash: "a"}
		if err := json.Unmarshal([]byte(storedPhone), &m.Device); err != nil {
			w.t.Fatal(err)
		}
		yes := m
		yes.Approved = true
		return []any{node.PushResult{Message: yes}, node.PushResult{Message: m}, node.PushResult{}}
	case node.RunScript:
		var all []any
		for _, o := range w.outcomes {
			transient := maps.Clone(e.Input.Transient)
			if transient == nil {
				transient = map[string]any{}
			}
			transient[node.KeyPassword] = "correct Horse 1" // as a script that collects a password would
			shared := map[string]any{
				node.KeyUsername:   "demo",
				node.KeyAttributes: map[string]any{"userName": "demo", "givenName": "D", "sn": "Emo", "mail": "demo@example.com"},
			}
			maps.Copy(shared, e.Input.Shared)
			all = append(all, node.ScriptResult{Result: script.Result{Outcome: o, Config: json.RawMessage(`{"userName":"demo","mail":"demo@example.com"}`), Shared: shared, Transient: transient, Secure: e.Input.Secure}})
		}
		return all
	case node.Update:
		changed := found
		changed.Identity = identity.Apply(who, e.Change)
		return []any{changed, found, node.UserResult{}}
	case node.SendMail, node.SendMessage:
		return []any{node.MailSent{OK: true}}
	case node.SendHTTPRequest:
		known := fmt.Sprintf("%X", sha1.Sum([]byte("correct Horse 1")))[5:] + ":5" // a Have I Been Pwned entry for the password
		return []any{node.HTTPResult{Response: script.Response{Status: 200, Body: `{"status":"approved"}`}}, node.HTTPResult{Response: script.Response{Status: 200, Body: known}}, node.HTTPResult{ErrorMessage: "away"}}
	case node.DeriveSecret:
		return []any{make([]byte, 16)}
	case node.ReadValue:
		return []any{rootCAPEM(w.t)}
	case node.OpenCookie:
		return []any{node.CookieOpened{}}
	case node.SealCookie:
		return []any{node.EncryptedCookie("sealed")}
	case node.SettleTransaction:
		return []any{true}
	case node.RecordMetric:
		return []any{struct{}{}}
	}
	return []any{found, node.UserResult{}}
}

// links returns the user's linked accounts. The user's subject is "1" at every identity provider.
func (w *walker) links() (all []string) {
	for _, p := range w.env.Settings.IdentityProviders {
		all = append(all, p.LinkID("1"))
	}
	return all
}
