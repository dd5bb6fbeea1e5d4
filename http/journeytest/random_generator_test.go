package journeytest

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/shortform"
	"sojourn/actors/tree"
)

const (
	mainJourney = "Main"

	runsScript        = "the operator's script decides what the node does"
	needsTransactions = "the sandbox stores no transactions"
)

// excludedTypes holds the node types that random journeys omit, with the reason.
var excludedTypes = map[string]string{
	"ScriptedDecisionNode":  runsScript,
	"ConfigProviderNode":    runsScript,
	tree.DesignerTypePrefix: runsScript,

	"BackChannelInitNode":         needsTransactions,
	"BackchannelNotificationNode": needsTransactions,
	"BackChannelStatusNode":       needsTransactions,
}

// Few journeys of uniformly random nodes could succeed. Most nodes therefore come from these sequences of type
// names (without "Node"), which the generator combines and then damages.
var (
	namingSequences = []string{
		"UsernameCollector",
		"UsernameCollector",
		"ValidatedUsername",
		"ValidatedUsername IdentifyExistingUser",
		"UsernameCollector AttributeCollector",
		"AttributeCollector IdentifyExistingUser",
		"AttributeCollector",
		"ZeroPageLogin",
		"SessionData",
		"PersistentCookieDecision",
	}
	verifyingSequences = []string{
		"PasswordCollector DataStoreDecision",
		"ValidatedPassword IdentityStoreDecision",
		"PasswordCollector LdapDecision",
		"OneTimePasswordGenerator OneTimePasswordSmtpSender OneTimePasswordCollectorDecision",
		"OneTimePasswordGenerator OneTimePasswordSmtpSender OneTimePasswordCollectorDecision",
		"OneTimePasswordGenerator OneTimePasswordSmsSender OneTimePasswordCollectorDecision",
		"OneTimePasswordGenerator EmailTemplate OneTimePasswordCollectorDecision",
		"OneTimePasswordGenerator AttributeCollector EmailTemplate OneTimePasswordCollectorDecision IdentifyExistingUser",
		"OneTimePasswordGenerator OneTimePasswordSmtpSender AttributeCollector OneTimePasswordCollectorDecision IdentifyExistingUser",
		"EmailSuspend",
		"EmailSuspend",
		"EmailSuspend IdentifyExistingUser",
		"OathTokenVerifier",
		"WebAuthnAuthentication",
		"PushAuthenticationSender PushWait PushResultVerifier",
		"RecoveryCodeCollectorDecision",
		"KbaVerify",
		"PersistentCookieDecision",
	}
	changingSequences = []string{
		"ValidatedPassword PatchObject",
		"CreatePassword PatchObject",
		"AttributeCollector PatchObject",
		"AttributeCollector EmailSuspend PatchObject",
		"KbaCreate PatchObject",
		"AttributeCollector ValidatedPassword CreateObject",
		"OathRegistration OathTokenVerifier OathDeviceStorage",
		"WebAuthnRegistration WebAuthnDeviceStorage",
		"PushRegistration",
	}
	// rareSequences are slow to run, or only satisfy the preconditions of a node.
	rareSequences = []string{
		"SelectIdP SocialProviderHandlerNodeV2",
		"SelectIdP SocialProviderHandler PatchObject",
		"SocialGoogle ProvisionDynamicAccount",
		"DeviceProfileCollector DeviceSave DeviceMatch",
		"OathTokenVerifier MultiFactorRegistrationOptions OptOutMultiFactorAuthentication",
		"VerifyAuthIdentifier VerifyAuthSender VerifyAuthCollectorDecision",
	}
)

// attributeChoices holds JSON values for attributes, by "attribute" or "Type.attribute". Other attributes have
// their default or the value in the type's documented example, but booleans and enumerations also vary.
var attributeChoices = map[string][]string{
	"identityAttribute": {`"userName"`, `"userName"`, `"userName"`, `"userName"`, `"userName"`, `"userName"`, `"mail"`, `"mail"`, `"_id"`, `"cn"`, `"telephoneNumber"`},
	"identifier":        {`"userName"`, `"userName"`, `"mail"`, `"description"`},
	"emailAttribute":    {`"mail"`, `"mail"`, `"mail"`, `"mail"`, `"backupMail"`},
	"usernameAttribute": {`"userName"`, `"userName"`, `"userName"`, `"mail"`},
	"attributesToCollect": {
		`["mail"]`, `["mail"]`, `["userName"]`, `["telephoneNumber"]`, `["sn"]`, `["backupMail"]`,
		`["givenName", "sn", "mail"]`, `["userName", "givenName", "sn", "mail"]`,
	},
	"ignoredFields":                {`[]`, `[]`, `["userName"]`, `["userName", "mail"]`, `["password"]`},
	"presentAttribute":             {`"password"`, `"oathDeviceProfiles"`, `"pushDeviceProfiles"`},
	"objectLookup":                 {`true`, `true`, `false`},
	"postponeDeviceProfileStorage": {`true`, `false`},
	"requiresResidentKey":          {`true`, `false`},
	"emailTemplateName":            {`"` + secretsTemplate + `"`},
	"anonymousUserName":            {`"` + attackerName + `"`, `"` + victimName + `"`},
	"sessionDataKey":               {`"UserToken"`},
	"sharedStateKey":               {`"userName"`, `"username"`},
	"SetStateNode.attributes": {
		`{"username": "` + victimName + `"}`, `{"userName": "` + attackerName + `"}`, `{"emailAddress": "` + emailOf(attackerName) + `"}`,
	},
	"MetadataNode.attributes": {`["oneTimePassword", "username"]`},
}

// successOutcomes lists the outcomes that lead to the next node although they are not a node's first.
var successOutcomes = []tree.Outcome{"success", "NO_ACCOUNT"}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// nodeKind is a node type with what the generator needs to configure it.
type nodeKind struct {
	typ        *node.Type
	properties []node.Property
	example    map[string]json.RawMessage
}

// generator builds random journeys from the registry's node types.
type generator struct {
	types *node.Registry
	kinds map[string]nodeKind // by type name, without a final "Node"
	names []string

	random *rand.Rand
	set    *tree.Set
}

func newGenerator(t *testing.T) *generator {
	g := &generator{types: nodes.Builtin(), kinds: map[string]nodeKind{}}
	for name := range excludedTypes {
		if _, exists := g.types.Type(name); !exists {
			t.Fatalf("the excluded type %s does not exist", name)
		}
	}
	for _, typ := range g.types.Types() {
		if typ.IsStructural() || excludedTypes[typ.Name] != "" {
			continue
		}
		kind := nodeKind{typ: typ, properties: typ.Properties(), example: parseExample(t, typ)}
		if _, err := typ.Build(tree.Config{Attributes: kind.example}); err != nil {
			t.Fatalf("%s needs a valid example, or an entry in excludedTypes: %v", typ.Name, err)
		}
		g.kinds[strings.TrimSuffix(typ.Name, "Node")] = kind
	}
	g.names = slices.Sorted(maps.Keys(g.kinds))
	return g
}

// parseExample returns the attributes of a type's documented example, with placeholders turned into plain text.
func parseExample(t *testing.T, typ *node.Type) map[string]json.RawMessage {
	var values map[string]any
	if err := yaml.Unmarshal([]byte(strings.ReplaceAll(strings.Join(typ.Help.Example, "\n"), "&{", "{")), &values); err != nil {
		t.Fatalf("the example of %s: %v", typ.Name, err)
	}
	delete(values, "then")
	return encodeAttributes(values)
}

func encodeAttributes(values map[string]any) map[string]json.RawMessage {
	attributes := map[string]json.RawMessage{}
	for name, value := range values {
		attributes[name], _ = json.Marshal(value)
	}
	return attributes
}

func (g *generator) oneIn(n int) bool { return g.random.IntN(n) == 0 }

// generate returns the journey mainJourney with its inner journeys.
func (g *generator) generate(random *rand.Rand) *tree.Set {
	g.random = random
	g.set = &tree.Set{Realm: "/", Trees: map[string]*tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}}
	var sequence []generatedNode
	for _, name := range g.chooseTypes() {
		sequence = append(sequence, g.addRandomNode(g.kinds[name]))
	}
	sequence = g.groupIntoPages(sequence)
	if g.oneIn(4) {
		from := random.IntN(len(sequence))
		to := from + 1 + random.IntN(len(sequence)-from)
		g.addJourney("Inner", sequence[from:to])
		call := g.addNode(tree.InnerTreeType, encodeAttributes(map[string]any{"tree": "Inner", "displayErrorOutcome": g.oneIn(2)}))
		sequence = slices.Replace(sequence, from, to, call)
	}
	g.addJourney(mainJourney, sequence)
	return g.set
}

// chooseTypes returns the types of the nodes on a journey's main path.
func (g *generator) chooseTypes() []string {
	anySequence := func() []string {
		if g.oneIn(20) {
			return strings.Fields(pick(g.random, rareSequences...))
		}
		return strings.Fields(pick(g.random, pick(g.random, namingSequences, verifyingSequences, changingSequences)...))
	}
	names := strings.Fields(pick(g.random, namingSequences...) + " " + pick(g.random, verifyingSequences...))
	for range g.random.IntN(3) {
		names = append(names, anySequence()...)
	}
	for range g.random.IntN(4) {
		i := g.random.IntN(len(names))
		switch damage := g.random.IntN(6); {
		case damage == 0 && len(names) > 1:
			names = slices.Delete(names, i, i+1)
		case damage == 1:
			j := g.random.IntN(len(names))
			names[i], names[j] = names[j], names[i]
		case damage == 2:
			names = slices.Insert(names, i, anySequence()...)
		case damage == 3:
			names = slices.Insert(names, i+1, pick(g.random, anySequence()...))
		default:
			names = slices.Insert(names, i+1, pick(g.random, g.names...))
		}
	}
	return names
}

// generatedNode is a configured node that is not connected yet.
type generatedNode struct {
	id       tree.NodeID
	typeName string
	outcomes []tree.Outcome // nil if the configuration is invalid
}

func (g *generator) addNode(typeName string, attributes map[string]json.RawMessage) generatedNode {
	id := tree.NodeID(fmt.Sprintf("00000000-0000-4000-8000-%012d", len(g.set.Nodes)))
	g.set.Nodes[id] = tree.Config{ID: id, Type: typeName, Attributes: attributes}
	description, _ := g.types.Describe(g.set.Nodes[id])
	return generatedNode{id: id, typeName: typeName, outcomes: description.Outcomes}
}

// addRandomNode adds a node with random valid attributes.
func (g *generator) addRandomNode(kind nodeKind) generatedNode {
	for {
		attributes := maps.Clone(kind.example)
		for _, p := range kind.properties {
			switch choices := slices.Concat(attributeChoices[p.Name], attributeChoices[kind.typ.Name+"."+p.Name]); {
			case len(choices) > 0:
				attributes[p.Name] = json.RawMessage(pick(g.random, choices...))
			case p.Type == "boolean" && g.oneIn(3):
				attributes[p.Name], _ = json.Marshal(g.oneIn(2))
			case len(p.Options) > 0 && g.oneIn(6):
				attributes[p.Name], _ = json.Marshal(pick(g.random, p.Options...))
			}
		}
		n := g.addNode(kind.typ.Name, attributes)
		if n.outcomes != nil {
			return n
		}
		delete(g.set.Nodes, n.id)
	}
}

// groupIntoPages replaces some runs of nodes with a page that contains them.
func (g *generator) groupIntoPages(sequence []generatedNode) []generatedNode {
	suspends := func(n generatedNode) bool {
		typ, _ := g.types.Type(n.typeName)
		return typ.Suspends
	}
	for from := 0; from < len(sequence); from++ {
		last := from
		for last+1 < len(sequence) && len(sequence[last].outcomes) == 1 && (g.oneIn(6) || last > from && g.oneIn(3)) {
			last++
		}
		if last == from || slices.ContainsFunc(sequence[from:last+1], suspends) {
			continue
		}
		var children []map[string]any
		for _, child := range sequence[from : last+1] {
			children = append(children, map[string]any{"_id": child.id, "nodeType": child.typeName})
		}
		page := g.addNode(tree.PageType, encodeAttributes(map[string]any{"nodes": children}))
		page.outcomes = sequence[last].outcomes
		sequence = slices.Replace(sequence, from, last+1, page)
	}
	return sequence
}

// addJourney connects one outcome of each node to the next node. The others fail, skip ahead or loop back.
func (g *generator) addJourney(name string, sequence []generatedNode) {
	t := &tree.Tree{Name: name, Enabled: true, Entry: sequence[0].id, Nodes: map[tree.NodeID]tree.Vertex{}}
	g.set.Trees[name] = t
	connect := func(n generatedNode, connections map[tree.Outcome]tree.NodeID) {
		t.Nodes[n.id] = tree.Vertex{Type: n.typeName, DisplayName: fmt.Sprint(name, len(t.Nodes)+1), Connections: connections}
	}
	targets := append(slices.Clone(sequence), generatedNode{id: tree.Success})
	for i, n := range sequence {
		connections := map[tree.Outcome]tree.NodeID{}
		connect(n, connections)
		usual := max(0, slices.IndexFunc(n.outcomes, func(o tree.Outcome) bool { return slices.Contains(successOutcomes, o) }))
		for j, outcome := range n.outcomes {
			switch {
			case j == usual, outcome == "ACCOUNT_EXISTS":
				connections[outcome] = targets[i+1].id
			case g.oneIn(3 * len(n.outcomes)):
				connections[outcome] = pick(g.random, targets[i+1:]...).id
			case g.oneIn(2): // without a limit, the engine would spend milliseconds in a loop that has no prompt
				retry := g.addNode("RetryLimitDecisionNode", encodeAttributes(map[string]any{"retryLimit": 2, "incrementUserAttributeOnFailure": false}))
				connect(retry, map[tree.Outcome]tree.NodeID{"Retry": targets[pick(g.random, 0, g.random.IntN(i+1))].id, "Reject": tree.Failure})
				connections[outcome] = retry.id
			default:
				connections[outcome] = tree.Failure
			}
		}
	}
}

// formatJourneys returns the journeys of set as YAML that "sojourn journeys import" accepts.
func formatJourneys(set *tree.Set) string {
	var journeys []tree.Journey
	for _, t := range set.Trees {
		journeys = append(journeys, tree.Journey{Tree: t, Nodes: set.Nodes})
	}
	text, err := shortform.Encode(journeys)
	if err != nil {
		return err.Error()
	}
	return string(text)
}
