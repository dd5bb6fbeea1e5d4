package analysis_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/analysis"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
)

var types = nodes.Builtin().Extend(node.Type{
	Name: "SilentNode",
	New:  func(*node.Config) (node.Node, error) { return node.Func(func(*node.Context) {}), nil },
})

// shorthands holds the type and attributes of each kind of node that parseJourneys accepts.
var shorthands = map[string]string{
	"name":         `UsernameCollectorNode {}`,
	"secret":       `PasswordCollectorNode {}`,
	"mail":         `AttributeCollectorNode {"attributesToCollect": ["mail"]}`,
	"password":     `DataStoreDecisionNode {}`,
	"totp":         `OathTokenVerifierNode {}`,
	"enroll":       `OathRegistrationNode {}`,
	"passkey":      `WebAuthnAuthenticationNode {"requiresResidentKey": true, "userVerificationRequirement": "REQUIRED"}`,
	"weakPasskey":  `WebAuthnAuthenticationNode {"requiresResidentKey": true, "userVerificationRequirement": "PREFERRED"}`,
	"cookie":       `PersistentCookieDecisionNode {}`,
	"recovery":     `RecoveryCodeCollectorDecisionNode {}`,
	"questions":    `KbaVerifyNode {}`,
	"find":         `IdentifyExistingUserNode {"identityAttribute": "userName"}`,
	"findByMail":   `IdentifyExistingUserNode {}`,
	"nameFromMail": `IdentifyExistingUserNode {"identityAttribute": "userName", "identifier": "mail"}`,
	"link":         `EmailSuspendNode {"objectLookup": "true"}`,
	"linkByMail":   `EmailSuspendNode {"objectLookup": true, "identityAttribute": "mail"}`,
	"confirmMail":  `EmailSuspendNode {}`,
	"send":         `OneTimePasswordSmtpSenderNode {}`,
	"code":         `OneTimePasswordCollectorDecisionNode {}`,
	"create":       `CreateObjectNode {}`,
	"patch":        `PatchObjectNode {}`,
	"guest":        `AnonymousUserNode {}`,
	"session":      `SessionDataNode {"sessionDataKey": "UserToken", "sharedStateKey": "userName"}`,
	"ask":          `MessageNode {}`,
	"script":       `ScriptedDecisionNode {"outcomes": ["true", "false"]}`,
	"generate":     `OneTimePasswordGeneratorNode {}`,
	"lock":         `AccountLockoutNode {}`,
	"unlock":       `AccountLockoutNode {"lockAction": "UNLOCK"}`,
	"external":     `ExternalAuthenticationNode {}`,
	"silent":       `SilentNode {}`,
	"alien":        `NoSuchNode {}`,
}

// parseJourneys builds journeys from text such as "Main: a name b; b password true=S false=a".
// Journeys are separated by "|" and nodes by ";". A node has a name, a kind and its connections,
// where S is Success, F is Failure, and a target alone applies to the usual success outcomes. The
// kind "x+y" is a page, "@J" calls journey J, and "@J!" also has an error outcome.
func parseJourneys(text string) *tree.Set {
	set := &tree.Set{Realm: "/", Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
	for journey := range strings.SplitSeq(text, "|") {
		name, body, _ := strings.Cut(strings.TrimSpace(journey), ":")
		t := &tree.Tree{Name: name, Enabled: true, Nodes: map[tree.NodeID]tree.Vertex{}}
		set.Trees[name] = t
		idOf := func(nodeName string) tree.NodeID {
			if end, isEnd := map[string]tree.NodeID{"S": tree.Success, "F": tree.Failure}[nodeName]; isEnd {
				return end
			}
			return tree.DerivedID(name, nodeName)
		}
		for line := range strings.SplitSeq(body, ";") {
			fields := strings.Fields(line)
			id, connections := idOf(fields[0]), map[tree.Outcome]tree.NodeID{}
			for _, field := range fields[2:] {
				if outcome, next, explicit := strings.Cut(field, "="); explicit {
					connections[tree.Outcome(outcome)] = idOf(next)
					continue
				}
				for _, outcome := range []tree.Outcome{"outcome", "true", "success", "successOutcome", "CREATED", "PATCHED"} {
					connections[outcome] = idOf(field)
				}
			}
			if t.Entry == "" {
				t.Entry = id
			}
			t.Nodes[id] = tree.Vertex{Type: addConfig(set, id, fields[1]), DisplayName: fields[0], Connections: connections}
		}
	}
	return set
}

// addConfig adds the configuration of a node of the given kind to set, and returns its type.
func addConfig(set *tree.Set, id tree.NodeID, kind string) string {
	typeName, attributes, _ := strings.Cut(shorthands[kind], " ")
	switch {
	case kind[0] == '@':
		typeName, attributes = tree.InnerTreeType, fmt.Sprintf(`{"tree": %q, "displayErrorOutcome": %t}`, strings.Trim(kind, "@!"), strings.HasSuffix(kind, "!"))
	case strings.Contains(kind, "+"):
		var children []string
		for child := range strings.SplitSeq(kind, "+") {
			childID := tree.DerivedID(string(id), child)
			children = append(children, fmt.Sprintf(`"%s:%s:%s"`, childID, addConfig(set, childID, child), child))
		}
		typeName, attributes = tree.PageType, `{"nodes": [`+strings.Join(children, ",")+`]}`
	}
	config := tree.Config{ID: id, Type: typeName}
	if err := json.Unmarshal([]byte(attributes), &config.Attributes); err != nil {
		panic("unknown kind of node: " + kind)
	}
	set.Nodes[id] = config
	return typeName
}

// describe returns each finding as its kind, "?" if it is unknown, "!" if it needs a declaration, and the nodes of its path.
func describe(findings []analysis.Finding) string {
	var all []string
	for _, f := range findings {
		text := string(f.Kind)
		if f.Unknown {
			text += "?"
		}
		if f.NeedsDeclaration {
			text += "!"
		}
		for _, step := range f.Path {
			text += " " + step.Name
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

func TestFindings(t *testing.T) {
	const (
		login       = "a name+secret b; b password "
		optionalMFA = login + "c; c totp S notRegisteredOutcome=S"
	)
	for _, test := range []struct{ name, earlier, journey, want string }{
		{"password", "", login + "S false=a", ""},
		{"wrong password succeeds", "", login + "S false=S", "no-credential a b"},
		{"two bypasses that merge", "", "a name b; b ask true=c false=d; c secret e; d secret e; e secret S", "no-credential a b d e, no-credential a b c e"},
		{"no user", "", "a ask S", "session-only a"},
		{"user of the session", "", "a session b; b patch S", ""},
		{"guest", "", "a guest S", "no-credential a"},
		{"guest after a password", "", login + "c; c guest S", "no-credential a b c"},
		{"name after a password", "", login + "c; c name S", ""},
		{"lookup of another name after a password", "", login + "c; c name d; d find S", "no-credential a b c d"},
		{"lookup of an entered address after a password", "", login + "c; c mail d; d findByMail S", "no-credential a b c d"},
		{"lookup of a name from the user's own profile", "", login + "c; c nameFromMail d; d find S", "no-credential a b c d"},
		{"name after a cookie", "", "a cookie b; b name S", "no-credential a b"},
		{"password reset", "", "a mail b; b findByMail c false=c; c link d; d patch S", ""},
		{"password reset by address", "", "a mail b; b findByMail c false=c; c linkByMail d; d patch S", ""},
		{"link to an entered address", "", "a name+mail b; b confirmMail c; c patch S", "no-credential a b c, unverified-change a b c"},
		{"link to another account", "", "a name+mail b; b linkByMail S", "no-credential a b"},
		{"password that the login has set", "", "a name+secret b; b patch c; c password S", "unverified-change a b, no-credential a b c"},
		{"login after a password reset", "", "a name b; b link c; c patch d; d name+secret e; e password S", ""},
		{"app that the login has enrolled", "", "a name b; b enroll c; c totp S", "unverified-change a b, no-credential a b c"},
		{"registration", "", "a name+secret b; b create S", ""},
		{"registration as an existing user", "", "a name b; b find c; c name d; d create S", "no-credential a b c d"},
		{"one-time code", "", "a name b; b send c; c code S", ""},
		{"code sent to another user", "", "a name b; b send c; c name d; d code S", "no-credential? a b c d"},
		{"code sent to an entered address", "", "a name+mail b; b send c; c code S", "no-credential a b c"},
		{"code sent to the address that found the user", "", "a mail b; b findByMail c; c send d; d code S", ""},
		{"new code for each name", "", "a name b; b generate c; c send d; d code S false=a", ""},
		{"code that no node sends", "", "a name b; b generate c; c code S", "no-credential? a b c"},
		{"password stored before the link", "", "a name b; b patch c; c link S", "unverified-change a b"},
		{"change in an inner journey that fails", "", "a name x; x @Inner S | Inner: b patch F", "unverified-change a b"},
		{"change before an unconnected outcome", "", "a name b; b patch", "unverified-change a b"},
		{"change of another user", "", login + "c; c name d; d find e; e patch F", "unverified-change a b c d e"},
		{"lock after a wrong password", "", login + "S false=c; c lock F", ""},
		{"unlock without a credential", "", "a name b; b unlock F", "unverified-change a b"},
		{"change after a script", "", "a name b; b script c false=F; c patch F", "unverified-change?! a b c"},
		{"change after a script that does not decide", "", "a name b; b script c false=c; c patch F", "unverified-change a b c"},
		{"change after a declared script", "", "a name b; b script c false=F; c external d; d patch F", "unverified-change? a b c d"},
		{"declaration without a script", "", "a name b; b external S", "no-credential a b, unfounded-authentication a b"},
		{"declaration after a cookie", "", "a cookie b; b external c; c patch S", "unfounded-authentication a b"},
		{"type that declares nothing", "", login + "c; c silent S", "no-credential? a b c, unverified-change? a b c"},
		{"script decides", "", "a name b; b script S false=F", "no-credential?! a b"},
		{"declared script", "", "a name b; b script c false=F; c external S", "no-credential? a b c"},
		{"script does not decide", "", "a name b; b script S false=S", "no-credential a b"},
		{"script names the user", "", "a script S false=S", "no-credential?! a"},
		{"script after a password", "", login + "c; c script S false=F", ""},
		{"unknown type", "", "a name b; b alien true=S", "no-credential? a b"},
		{"missing inner journey", "", "a @Gone S", "no-credential? a"},
		{"inner journey", "", "x @Inner S | Inner:" + login + "S false=F", ""},
		{"failed inner journey", "", "x @Inner false=S | Inner:" + login + "S false=F", "no-credential a b x"},
		{"error in a nested journey", "", "x @Middle! error=S | Middle: y @Inner S | Inner:" + login + "S", "session-only x, no-credential a x"},
		{"recursion", "", login + "S false=c; c @Main S", ""},
		{"recursion that inverts the result", "", "a name b; b ask true=c false=F; c @Main false=S", "no-credential a b a b c"},

		{"unchanged", optionalMFA, optionalMFA, ""},
		{"optional factor removed", optionalMFA, login + "S", "fewer-credentials a b"},
		{"wrong code succeeds", optionalMFA, optionalMFA + " failureOutcome=S", "fewer-credentials a b c"},
		{"factor made optional", login + "c; c totp S", optionalMFA, "fewer-credentials a b c"},
		{"factor added", login + "S", optionalMFA, ""},
		{"same factor twice", login + "c; c questions S", login + "c; c password S", "fewer-credentials a b c"},
		{"passkey replaces two factors", login + "c; c totp S", "a passkey S", ""},
		{"passkey without user verification replaces two factors", login + "c; c totp S", "a weakPasskey S", "fewer-credentials a"},
		{"passkey no longer requires user verification", "a passkey S", "a weakPasskey S", "fewer-credentials a"},
		{"factor replaced by a script", login + "c; c totp S", login + "c; c script S false=F", "fewer-credentials? a b c"},
		{"script removed", login + "c; c script S false=F", login + "S", "fewer-credentials? a b"},
		{"address no longer confirmed", "a name+mail b; b confirmMail c; c create S", "a name+mail c; c create S", "fewer-credentials a c"},
		{
			"registration does not hide a weaker login",
			"x ask a false=r; r create S;" + login + "c; c totp S", "x ask a false=r; r create S;" + login + "S", "fewer-credentials x a b",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			var earlier *tree.Set
			if test.earlier != "" {
				earlier = parseJourneys("Main:" + test.earlier)
			}
			if got := describe(analysis.Analyze(parseJourneys("Main:"+test.journey), earlier, "Main", types)); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestEveryTypeDeclaresItsFacts(t *testing.T) {
	for _, typ := range nodes.Builtin().Types() {
		if declarations, _ := typ.Declarations(tree.Config{}); typ.Inert == (len(declarations) > 0) {
			t.Errorf("%s must either declare what it proves and changes, or set Inert", typ.Name)
		}
	}
}

func TestPageOfVersion2(t *testing.T) {
	set := parseJourneys("Main: a name+secret+password S")
	main := set.Trees["Main"]
	outcome := tree.PageOutcome("2.0", tree.DerivedID(string(main.Entry), "password"), "false")
	main.Nodes[main.Entry] = tree.Vertex{Type: tree.PageType, Version: "2.0", DisplayName: "a", Connections: map[tree.Outcome]tree.NodeID{outcome: tree.Success}}
	want := []analysis.Step{{Journey: "Main", Node: main.Entry, Name: "a", Outcome: outcome}}
	if findings := analysis.Analyze(set, nil, "Main", types); len(findings) != 1 || !slices.Equal(findings[0].Path, want) {
		t.Errorf("got %+v, want the path %+v", findings, want)
	}
}

// Each journey calls the next one twice, so the only path has more than 2^70 steps.
func TestExponentiallyLongPathIsTruncated(t *testing.T) {
	text := "Main: a @J0 S | J70: a name S"
	for i := range 70 {
		text += fmt.Sprintf("| J%d: a @J%d b; b @J%[2]d S", i, i+1)
	}
	if findings := analysis.Analyze(parseJourneys(text), nil, "Main", types); len(findings) != 1 || !findings[0].Truncated {
		t.Errorf("got %d findings, want one with a truncated path", len(findings))
	}
}

// largeJourney returns a journey of 150 nodes that continue with the next node, and otherwise with
// a random one.
func largeJourney(seed uint64) *tree.Set {
	random := rand.New(rand.NewPCG(seed, 0))
	kinds := []string{"name+secret", "password", "totp", "ask", "ask", "find", "mail", "link", "script", "recovery", "questions", "passkey", "enroll", "@Inner"}
	text := "Inner: a name+secret b; b password S false=F | Main: n0 name n1"
	for i := 1; i < 149; i++ {
		text += fmt.Sprintf("; n%d %s n%d", i, kinds[random.IntN(len(kinds))], i+1)
		for _, outcome := range []string{"false", "failure", "failureOutcome", "notRegisteredOutcome", "noDevice"} {
			text += fmt.Sprintf(" %s=n%d", outcome, random.IntN(150))
		}
	}
	return parseJourneys(text + "; n149 name S")
}

func TestLargeJourneyWithLoops(t *testing.T) {
	set := largeJourney(1)
	if findings := analysis.Analyze(set, nil, "Main", types); len(findings) == 0 {
		t.Error("no finding")
	}
}

func BenchmarkAnalyze150Nodes(b *testing.B) {
	set := largeJourney(1)
	for b.Loop() {
		analysis.Analyze(set, set, "Main", types)
	}
}
