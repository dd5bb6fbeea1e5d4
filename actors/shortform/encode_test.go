package shortform

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/internal/testenv"
)

var builtinTypes = nodes.Builtin()

// canonical is a file as Encode writes it.
const canonical = `journeys:
  Gate:
    description: A password, then a script.
    enabled: false
    maximumSessionTime: 30
    loginLink: {en: Through the gate}
    nodes:
      Sign in:
        type: PageNode
        pageHeader: {en: Sign in}
        nodes: [UsernameCollectorNode, {type: ValidatedPasswordNode, validateInput: true}]
        then: "null"
      "null":
        type: DataStoreDecisionNode
        then: {true: Risk, false: failure}
      Risk:
        type: ScriptedDecisionNode
        script: |
          // This line ends with a space.` + " " + `
          action.goTo("low");
        outcomes: [low, else, high]
        then: {low: Tell, else: [], high: failure}
      Tell:
        type: EmailTemplateNode
        emailTemplateName: gate
        then: {EMAIL_SENT: success, EMAIL_NOT_SENT: success}
emailTemplates:
  gate:
    message: {en: It is open.}
    subject: {en: The gate}
`

func TestEncode(t *testing.T) {
	withDefaults := strings.Replace(canonical, "        outcomes:", "        inputs: ['*']\n        outcomes:", 1)
	if got := roundTrip(t, read(t, withDefaults).Journeys); got != canonical {
		t.Errorf("got:\n%s", got)
	}
}

func TestEncodeNumbersClashingNames(t *testing.T) {
	j := read(t, canonical).Journeys[0]
	for old, name := range map[string]string{"Sign in": "success", "null": "A", "Risk": "A", "Tell": "A 2"} {
		v := j.Tree.Nodes[tree.DerivedID("Gate", old)]
		v.DisplayName = name
		j.Tree.Nodes[tree.DerivedID("Gate", old)] = v
	}
	got := roundTrip(t, []tree.Journey{j})
	for _, want := range []string{"success 2:\n        type: Page", "A:\n        type: Data", "A 3:\n        type: Script", "A 2:\n        type: Email"} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in:\n%s", want, got)
		}
	}
}

func TestEncodeRefuses(t *testing.T) {
	risk := tree.DerivedID("Gate", "Risk")
	for want, damage := range map[string]func(tree.Journey){
		`journey "Gate": it does not start at a node`: func(j tree.Journey) { j.Tree.Entry = tree.Success },
		`node "Risk": its configuration is missing`:   func(j tree.Journey) { delete(j.Nodes, risk) },
		`node "Risk": outcomes: expected a list`:      func(j tree.Journey) { j.Nodes[risk].Attributes["outcomes"] = json.RawMessage("[[]]") },
		`the node type "Saml2Node" is not supported`:  func(j tree.Journey) { j.Tree.Nodes[risk] = tree.Vertex{Type: "Saml2Node"} },
		`starts with file://`:                         func(j tree.Journey) { j.Scripts[j.ScriptIDs()[0]] = tree.Script{Text: "file://x"} },
		`outcome "high" may depend on a placeholder`: func(j tree.Journey) {
			j.Nodes[risk].Attributes["outcomes"] = json.RawMessage(`["low","else","&{third|higher}"]`)
		},
		`could not be imported again`: func(j tree.Journey) {
			j.EmailTemplates["gate"] = json.RawMessage(`{"subject":{"en":"file://x"}}`)
		},
	} {
		journeys := read(t, canonical).Journeys
		damage(journeys[0])
		if _, err := Encode(journeys); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestEncodeBuiltInJourneys(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	count := 0
	err := filepath.WalkDir("../../cmd/internal/builtin/journeys", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		t.Run(entry.Name(), func(t *testing.T) { roundTrip(t, read(t, string(data)).Journeys) })
		count++
		return err
	})
	if err != nil || count == 0 {
		t.Fatalf("%d files: %v", count, err)
	}
}

// cannotRun reports whether p is an error, or a node without a configuration, at which logins fail.
// A missing inner journey may be in the realm.
func cannotRun(p tree.Problem) bool {
	return p.Severity == tree.Error && p.Kind != tree.KindMissingInner || p.Kind == tree.KindMissingConfig
}

func TestEncodeCorpus(t *testing.T) {
	files, _ := testenv.JourneyFiles(t, "frodo")
	count := 0
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		export, err := tree.DecodeExport(data)
		if err != nil {
			t.Fatal(err)
		}
		for _, j := range tree.ValidateImport(&tree.Set{}, export, builtinTypes) {
			if !slices.ContainsFunc(j.Report, cannotRun) {
				t.Run(filepath.Base(file)+"/"+j.Tree.Name, func(t *testing.T) { roundTrip(t, []tree.Journey{j.Journey}) })
				count++
			}
		}
	}
	if t.Logf("%d journeys", count); count == 0 {
		t.Error("no journey runs")
	}
}

func TestEncodeRandomJourneys(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	rapid.Check(t, func(t *rapid.T) { roundTrip(t, []tree.Journey{drawJourney(t)}) })
}

// drawJourney returns a random graph of script nodes, in which all names and texts are hard to
// write in YAML.
func drawJourney(t *rapid.T) tree.Journey {
	word := rapid.SampledFrom([]string{
		"true", "null", "~", "success", "failure", "else", "1.0", "012", "<<", "[]", "a", "a 2", ": ", " #", "- ", "? ", ",", "'", `"`, `\`,
		" ", "\t", "\n", "\n", "---", "é", "ع", "😀", "\u2028", "\u0085", "\ufeff", spaceMarker, strings.Repeat("long ", 30),
	})
	text := rapid.Map(rapid.SliceOfN(word, 1, 4), func(words []string) string { return strings.Join(words, "") })
	toJSON := func(value any) json.RawMessage { raw, _ := json.Marshal(value); return raw }
	ids := make([]tree.NodeID, rapid.IntRange(1, 5).Draw(t, "nodes"))
	for i := range ids {
		ids[i] = tree.DerivedID("random", fmt.Sprint(i))
	}
	target := rapid.SampledFrom(append([]tree.NodeID{tree.Success, tree.Failure, "missing"}, ids...))
	j := tree.Journey{
		Tree:  &tree.Tree{Name: "null", Entry: ids[0], Description: text.Draw(t, "description"), Nodes: map[tree.NodeID]tree.Vertex{}},
		Nodes: map[tree.NodeID]tree.Config{}, Scripts: map[string]tree.Script{},
	}
	for _, id := range ids {
		outcomes := rapid.SliceOfN(text, 1, 3).Draw(t, "outcomes")
		v := tree.Vertex{Type: "ScriptedDecisionNode", DisplayName: text.Draw(t, "name"), Connections: map[tree.Outcome]tree.NodeID{}}
		c := tree.Config{ID: id, Type: v.Type, Attributes: map[string]json.RawMessage{"script": toJSON(id), "outcomes": toJSON(outcomes)}}
		j.Scripts[string(id)] = tree.Script{Language: "JAVASCRIPT", Text: text.Draw(t, "script")}
		decider := c
		if v.Version = rapid.SampledFrom([]string{"", "1.0", "2.0"}).Draw(t, "page version"); v.Version != "" {
			decider.ID, v.Type = tree.DerivedID("child", string(id)), tree.PageType
			c = tree.Config{ID: id, Type: v.Type, Attributes: map[string]json.RawMessage{
				"nodes":      toJSON([]map[string]any{{"_id": decider.ID, "nodeType": decider.Type}}),
				"pageHeader": toJSON(rapid.MapOfN(text, text, 0, 2).Draw(t, "header")),
			}}
		}
		for _, o := range outcomes[rapid.IntRange(0, 1).Draw(t, "unconnected"):] {
			v.Connections[tree.PageOutcome(v.Version, decider.ID, tree.Outcome(o))] = target.Draw(t, "next")
		}
		j.Tree.Nodes[id], j.Nodes[id], j.Nodes[decider.ID] = v, c, decider
	}
	return j
}

// roundTrip encodes journeys and returns the YAML. It fails the test unless the journeys that are
// read from the YAML behave the same and encode to the same bytes.
func roundTrip(t rapid.TB, journeys []tree.Journey) string {
	t.Helper()
	data, err := encodeFile(journeys)
	if err != nil {
		t.Fatal(err)
	}
	decoded, err := decodeFile(data)
	if err != nil || len(decoded) != len(journeys) {
		t.Fatalf("%d journeys, %v, from:\n%s", len(decoded), err, data)
	}
	if again, err := Encode(decoded); err != nil || string(again) != string(data) {
		t.Fatalf("%v; first:\n%s\nsecond:\n%s", err, data, again)
	}
	for _, before := range journeys {
		after := decoded[slices.IndexFunc(decoded, func(j tree.Journey) bool { return j.Tree.Name == before.Tree.Name })]
		want, got := describeBehavior(before), describeBehavior(after)
		for _, path := range slices.Sorted(maps.Keys(want)) {
			if !reflect.DeepEqual(want[path], got[path]) {
				t.Fatalf("%s is %+v, want %+v, in:\n%s", path, got[path], want[path], data)
			}
		}
	}
	return string(data)
}

// describeBehavior returns what determines a login on j, without IDs: the settings, the email
// templates, and each reachable node as the server builds it, numbered in the order of discovery.
func describeBehavior(j tree.Journey) map[string]any {
	settings := *j.Tree
	settings.Entry, settings.Nodes, settings.Extra = "", nil, nil
	facts := map[string]any{"settings": settings, "number of nodes": len(j.Tree.Nodes), "manages account": j.Tree.ManagesAccount()}
	for _, name := range j.EmailTemplateNames() {
		template, _ := decodeJSON(j.EmailTemplates[name]).(map[string]any)
		facts["template "+name] = []any{template["subject"], template["message"]}
	}
	set, order := tree.Set{Nodes: j.Nodes}, []tree.NodeID{tree.Success, tree.Failure, j.Tree.Entry}
	for i := 2; i < len(order); i++ {
		v, c := j.Tree.Nodes[order[i]], j.Nodes[order[i]]
		facts[fmt.Sprint("node ", i)] = describeNode(j, c)
		c.Version = cmp.Or(v.Version, c.Version)
		d, _ := set.Describe(c, builtinTypes)
		for n, o := range d.Outcomes {
			to := v.Connections[o]
			if _, exists := j.Tree.Nodes[to]; exists && !slices.Contains(order, to) {
				order = append(order, to)
			}
			facts[fmt.Sprint("node ", i, " outcome ", n)] = slices.Index(order, to)
		}
	}
	return facts
}

// describeNode returns the node that the server builds from c, with its script and its children.
func describeNode(j tree.Journey, c tree.Config) []any {
	s := j.Scripts[c.ScriptKey()]
	facts := []any{tree.BaseType(c.Type), c.ScriptKey() != "", s.Language, strings.ReplaceAll(s.Text, "\r\n", "\n")}
	facts = append(facts, string(s.Attributes["evaluatorVersion"]) == `"2.0"`, cmp.Or(decodeJSON(s.Attributes["context"]), ""))
	children, _ := tree.Children(c)
	for _, child := range children {
		facts = append(facts, describeNode(j, j.Nodes[child.ID]))
	}
	c.ID, c.Attributes = "", maps.Clone(c.Attributes)
	c.Attributes["script"] = json.RawMessage(`"` + tree.Success + `"`)
	nodeType, _ := builtinTypes.Type(c.Type)
	built, err := nodeType.Build(c)
	return append(facts, flatten(reflect.ValueOf(built)), err == nil)
}

// flatten returns the data in v in a comparable form. It follows pointers, skips functions, and
// makes no difference between nil and empty.
func flatten(v reflect.Value) any {
	parts := map[string]any{}
	switch v.Kind() {
	case reflect.Invalid, reflect.Func:
		return nil
	case reflect.Pointer, reflect.Interface:
		return flatten(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			parts[v.Type().Field(i).Name] = flatten(v.Field(i))
		}
	case reflect.Slice:
		for i := range v.Len() {
			parts[fmt.Sprint(i)] = flatten(v.Index(i))
		}
	case reflect.Map:
		for _, key := range v.MapKeys() {
			parts[fmt.Sprint(key)] = flatten(v.MapIndex(key))
		}
	default:
		return fmt.Sprint(v)
	}
	return parts
}
