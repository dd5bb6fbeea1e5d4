package chain_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/actors/analysis"
	"sojourn/actors/callback"
	"sojourn/actors/chain"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

var (
	types    = nodes.Builtin()
	criteria = []chain.Criterion{chain.Requisite, chain.Required, chain.Sufficient, chain.Optional}
)

func newModule(t *testing.T, name string, kind chain.ModuleType, settings string) chain.Module {
	t.Helper()
	m := chain.Module{Name: name, Type: kind}
	if err := json.Unmarshal([]byte(settings), &m.Settings); err != nil {
		t.Fatal(err)
	}
	return m
}

func compile(t *testing.T, c chain.Chain, modules []chain.Module) (*tree.Set, *journey.Plan) {
	t.Helper()
	j, err := chain.Compile(c, modules)
	if err != nil {
		t.Fatal(err)
	}
	set := (&tree.Set{Realm: realm.Root}).WithExport(tree.Export{Journeys: []tree.Journey{j}})
	plan, err := journey.Compile(set, c.Name, types)
	if err != nil {
		t.Fatal(err)
	}
	return set, plan
}

// result is what a client sees of a login.
type result struct {
	succeeded      bool
	prompts, level int
}

// interpret is the table of criteria, written down plainly.
func interpret(entries []chain.Entry, levels []int, passes []bool) (r result) {
	var anyPassed, requiredFailed bool
	for i, e := range entries {
		r.prompts++
		if passes[i] {
			anyPassed = true
			r.level = max(r.level, levels[i])
		} else if e.Criterion == chain.Required || e.Criterion == chain.Requisite {
			requiredFailed = true
		}
		if !passes[i] && e.Criterion == chain.Requisite || passes[i] && e.Criterion == chain.Sufficient && !requiredFailed {
			break
		}
	}
	if r.succeeded = anyPassed && !requiredFailed; !r.succeeded {
		r.level = 0
	}
	return r
}

// logIn runs the engine, and answers each page with the next of the given names. A name's password is wrong if the
// name ends in "-". hints collects what the responses reveal apart from the result.
func logIn(t *testing.T, plan *journey.Plan, names ...string) (r result, hints string) {
	t.Helper()
	settings := realm.DefaultSettings()
	now := time.Unix(1_800_000_000, 0)
	env := journey.Env{Now: now, Settings: &settings, Request: &node.Request{}, RunEffect: func(_ *journey.State, effect any) (any, time.Time, error) {
		if lookup, isLookup := effect.(node.Lookup); isLookup {
			return node.UserResult{OK: true, Identity: identity.Identity{Name: lookup.User}}, now, nil
		}
		check := effect.(node.Authenticate)
		verdict := identity.Match
		if strings.HasSuffix(string(check.Password), "-") {
			verdict = identity.Mismatch
		}
		return node.AuthenticateResult{Verdict: verdict, Identity: identity.Identity{Name: check.User}}, now, nil
	}}
	state, step, err := journey.Start(plan, env, false, nil)
	for ; err == nil; r.prompts++ {
		if done, isDone := step.(journey.Done); isDone {
			return result{succeeded: done.Success, prompts: r.prompts, level: done.Session.AuthLevel}, fmt.Sprint(hints, done.Because, done.Message)
		}
		hints += fmt.Sprint(step)
		name := names[r.prompts]
		answers := []callback.Answer{{Type: callback.Name, Values: []any{strings.TrimSuffix(name, "-")}}, {Type: callback.Password, Values: []any{name}}}
		state, step, err = journey.Advance(plan, state, journey.Input{Answers: answers}, env)
	}
	t.Fatal(err)
	return r, ""
}

func TestAllChainsOfUpToFourModules(t *testing.T) {
	levels := []int{3, 1, 5, 2}
	var modules []chain.Module
	for i, level := range levels {
		modules = append(modules, newModule(t, fmt.Sprint("M", i), chain.DataStore, fmt.Sprintf(`{"authenticationLevel":%d}`, level)))
	}
	compared := 0
	for n := 1; n <= len(modules); n++ {
		for choice := range 1 << (2 * n) {
			c := chain.Chain{Name: "c"}
			for i := range n {
				c.Entries = append(c.Entries, chain.Entry{Module: modules[i].Name, Criterion: criteria[choice>>(2*i)&3]})
			}
			_, plan := compile(t, c, modules[:n])
			highest := 0
			for pattern := range 1 << n {
				passes := make([]bool, n)
				names := slices.Repeat([]string{"ann-"}, n)
				for i := range n {
					if passes[i] = pattern>>i&1 == 1; passes[i] {
						names[i] = "ann"
					}
				}
				want := interpret(c.Entries, levels, passes)
				if got, _ := logIn(t, plan, names...); got != want {
					t.Fatalf("%s with %v: %+v, want %+v", c.Describe(), passes, got, want)
				}
				highest = max(highest, want.level)
				compared++
			}
			if level, _ := plan.MaxLevel(0); level != highest {
				t.Fatalf("%s claims the level %d, want %d", c.Describe(), level, highest)
			}
		}
	}
	if compared != 4680 {
		t.Errorf("compared %d combinations", compared)
	}
}

// Someone who guesses ann's password, and may have the account bob, must learn nothing from the later pages.
func TestLaterPagesDoNotRevealThePassword(t *testing.T) {
	m := newModule(t, "M", chain.DataStore, "{}")
	for _, second := range criteria {
		c := chain.Chain{Name: "c", Entries: []chain.Entry{{Module: "M", Criterion: chain.Required}, {Module: "M", Criterion: second}, {Module: "M", Criterion: chain.Required}}}
		_, plan := compile(t, c, []chain.Module{m, m, m})
		for _, later := range [][]string{{"bob", "bob"}, {"bob", "bob-"}, {"bob-", "bob"}, {"ann-", "ann-"}} {
			right, rightHints := logIn(t, plan, append([]string{"ann"}, later...)...)
			wrong, wrongHints := logIn(t, plan, append([]string{"ann-"}, later...)...)
			if right.succeeded || right != wrong || rightHints != wrongHints {
				t.Errorf("%s with %v:\nright password: %+v %s\nwrong password: %+v %s", c.Describe(), later, right, rightHints, wrong, wrongHints)
			}
		}
	}
}

func TestLongestChainsAreValidAndSmall(t *testing.T) {
	const settings = `{"primaryLdapServer":["ldap.example.com:389"],"userSearchStartDN":["o=example"],"authenticationLevel":%d}`
	for _, kind := range chain.ModuleTypes() {
		c := chain.Chain{Name: "c", SuccessURLs: []string{"/in"}, FailureURLs: []string{"/out"}}
		var modules []chain.Module
		for i := range chain.MaxEntries {
			m := newModule(t, fmt.Sprint("M", i), kind, fmt.Sprintf(settings, i))
			e := chain.Entry{Module: m.Name, Criterion: chain.Optional, Options: map[string]string{"iplanet-am-auth-shared-state-enabled": "true"}}
			if i == 0 {
				m.Type = chain.DataStore
			}
			modules = append(modules, m)
			c.Entries = append(c.Entries, e)
		}
		set, _ := compile(t, c, modules)
		j, _ := set.Journey("c")
		export, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, types)
		if err != nil || len(j.Nodes) > 500 || len(export) > realm.MaxDocumentBytes/2 {
			t.Errorf("%s: %d nodes and %d bytes: %v", kind, len(j.Nodes), len(export), err)
		}
		if problems := tree.Validate(set, "c", types); len(problems) > 0 {
			t.Errorf("%s: %v", kind, problems[0])
		}
	}
}

func TestSecondFactorChainsHaveNoBypass(t *testing.T) {
	for _, kind := range []chain.ModuleType{chain.HOTP, chain.AuthenticatorOATH} {
		c := chain.Chain{Name: "c", Entries: []chain.Entry{{Module: "A", Criterion: chain.Required}, {Module: "B", Criterion: chain.Required}}}
		set, _ := compile(t, c, []chain.Module{newModule(t, "A", chain.DataStore, "{}"), newModule(t, "B", kind, "{}")})
		if findings := analysis.Analyze(set, nil, "c", types); len(findings) > 0 {
			t.Errorf("%s: %+v", kind, findings[0])
		}
	}
}

func TestCheckNamesTheModulesSetting(t *testing.T) {
	for _, tt := range []struct{ kind, settings, want string }{
		{"ldap", `"userSearchStartDN":["o=a"]`, "primaryLdapServer: "},
		{"ldap", `"primaryLdapServer":["a:1"],"userSearchStartDN":["o=a","o=b"]`, "userSearchStartDN: must be one DN"},
		{"activedirectory", `"primaryLdapServer":["a:1"],"userSearchStartDN":["o=a"],"openam-auth-ldap-connection-mode":"StartTLS"`, "<nil>"},
		{"hotp", `"otpLength":"4"`, "otpLength: "},
		{"hotp", `"otpDeliveryMethod":"Fax"`, "otpDeliveryMethod: "},
		{"hotp", `"smtpSslEnabled":"Non SSL","mobileCarrierAttribute":"","authenticationLevel":{"$int":"&{level}"}`, "<nil>"},
		{"authenticatoroath", `"passwordLength":"6","totpMaximumClockDrift":0,"addChecksumToOtpEnabled":"False"`, "<nil>"},
		{"deviceidmatch", `"authenticationLevel":0`, "Device Match"},
	} {
		m, err := chain.DecodeModule("M", fmt.Appendf(nil, `{"_type":{"_id":%q},%s}`, tt.kind, tt.settings))
		if err == nil {
			err = m.Check(types)
		}
		if !strings.Contains(fmt.Sprint(err), tt.want) {
			t.Errorf("%s {%s}: %v, want %q", tt.kind, tt.settings, err, tt.want)
		}
	}
}

func TestSecretIsNotRetainedForAnotherServer(t *testing.T) {
	for _, tt := range []struct{ kind, secret, server string }{{"ldap", "userBindPassword", "primaryLdapServer"}, {"hotp", "smtpUserPassword", "smtpHostname"}} {
		body := func(secret, server string) []byte {
			return fmt.Appendf(nil, `{"_type":{"_id":%q},%q:%s,%q:%q}`, tt.kind, tt.secret, secret, tt.server, server)
		}
		for server, want := range map[string]bool{"ours": true, "theirs": false} {
			got, _, err := chain.Secrets().KeepDocumentSecrets(body("null", server), body(`"hush"`, "ours"))
			if err != nil || strings.Contains(string(got), "hush") != want {
				t.Errorf("%s: %s, %v", server, got, err)
			}
		}
	}
}

func TestWarnings(t *testing.T) {
	modules := []chain.Module{newModule(t, "A", chain.DataStore, `{"authenticationLevel":1}`), newModule(t, "B", chain.HOTP, `{"authenticationLevel":5}`)}
	for _, tt := range []struct{ first, second, more, want string }{
		{"REQUIRED", "REQUIRED", `"loginSuccessUrl":[""]`, ""},
		{"SUFFICIENT", "SUFFICIENT", `"loginSuccessUrl":[]`, ""},
		{"REQUIRED", "SUFFICIENT", `"loginSuccessUrl":[]`, "its last module, B, is SUFFICIENT"},
		{"SUFFICIENT", "REQUIRED", `"loginSuccessUrl":[]`, "authentication level 5"},
		{"REQUIRED", `REQUIRED","options":{"debug":true},"_":"`, `"loginSuccessUrl":[]`, `"debug"`},
		{"REQUIRED", "REQUIRED", `"loginPostProcessClass":["com.example.Plugin"]`, "com.example.Plugin"},
	} {
		c, err := chain.Decode("c", fmt.Appendf(nil, `{"authChainConfiguration":[{"module":"A","criteria":"%s"},{"module":"B","criteria":"%s"}],%s}`, tt.first, tt.second, tt.more))
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(append(c.Warnings(), c.LevelWarnings(modules)...), "; ")
		if !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%s: %q, want %q", c.Describe(), got, tt.want)
		}
	}
}

func FuzzLoad(f *testing.F) {
	f.Add(`{"authChainConfiguration":[{"module":"M","criteria":"optional"}],"loginFailureUrl":"a|b"}`, `{"_type":{"_id":"hotp"},"otpMaxRetry":1}`)
	f.Fuzz(func(t *testing.T, chainBody, moduleBody string) {
		j, err := chain.Load(func(kind realm.DocumentKind, _ realm.Name, _ string) (realm.Document, error) {
			return realm.Document{Body: []byte(map[realm.DocumentKind]string{realm.KindAuthChain: chainBody, realm.KindAuthModule: moduleBody}[kind])}, nil
		}, realm.Root, "c")
		if err == nil {
			if _, err := journey.Compile(new(tree.Set).WithExport(tree.Export{Journeys: []tree.Journey{j}}), "c", types); err != nil {
				t.Fatal(err)
			}
		}
	})
}
