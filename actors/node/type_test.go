package node_test

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/actors/node"
	"sojourn/actors/tree"
)

// values holds the attributes of the sample node type, one of each kind.
type values struct {
	node.Node // always nil

	Text, Choice, Needed, Preset string
	Flag                         bool
	Whole                        int
	List                         []string
	Dict, Locales                map[string]string
	Raw                          string
}

func sample() *node.Type {
	return &node.Type{Name: "SampleNode", New: func(c *node.Config) (node.Node, error) {
		return values{
			Text:    c.String("text", "", node.Default("preset")),
			Choice:  c.String("choice", "", node.Default("A"), node.OneOf("A", "B")),
			Flag:    c.Bool("flag", "", node.Default(true)),
			Whole:   c.Int("whole", "", node.Default(7), node.AtLeast(2)),
			List:    c.StringList("list", ""),
			Dict:    c.StringMap("dict", ""),
			Locales: c.StringMap("locales", ""),
			Raw:     string(c.Raw("raw", "")),
			Needed:  c.String("needed", "", node.Required),
			Preset:  c.String("preset", "", node.Default("there"), node.Required),
		}, nil
	}}
}

func TestAttributesAreDecodedLeniently(t *testing.T) {
	defaults := values{Text: "preset", Choice: "A", Flag: true, Whole: 7, Needed: "x", Preset: "there"}
	with := func(change func(*values)) values {
		v := defaults
		change(&v)
		return v
	}
	tests := map[string]struct {
		attributes string
		want       values
	}{
		"defaults":           {`{"needed":"x"}`, defaults},
		"null is default":    {`{"needed":"x","text":null,"flag":null,"whole":null,"list":null,"preset":null}`, defaults},
		"unknown attributes": {`{"needed":"x","other":{"a":[1]}}`, defaults},
		"numbers as text":    {`{"needed":5,"text":1.5,"whole":"42"}`, with(func(v *values) { v.Needed, v.Text, v.Whole = "5", "1.5", 42 })},
		"booleans as text":   {`{"needed":"x","text":true,"flag":"false"}`, with(func(v *values) { v.Text, v.Flag = "true", false })},
		"empty text":         {`{"needed":"x","text":""}`, with(func(v *values) { v.Text = "" })},
		"one for a list":     {`{"needed":"x","list":"a"}`, with(func(v *values) { v.List = []string{"a"} })},
		"mixed list":         {`{"needed":"x","list":["a",1,true,null]}`, with(func(v *values) { v.List = []string{"a", "1", "true", ""} })},
		"maps":               {`{"needed":"x","dict":{"a":1},"locales":{"en":"hi"}}`, with(func(v *values) { v.Dict, v.Locales = map[string]string{"a": "1"}, map[string]string{"en": "hi"} })},
		"raw":                {`{"needed":"x","raw": [1, {"a":2}] }`, with(func(v *values) { v.Raw = `[1, {"a":2}]` })},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			made, err := sample().Build(config(t, "SampleNode", test.attributes))
			if err != nil {
				t.Fatal(err)
			}
			if !reflect.DeepEqual(made.Node, test.want) {
				t.Errorf("got %+v, want %+v", made.Node, test.want)
			}
		})
	}
}

func TestEveryInvalidAttributeIsReported(t *testing.T) {
	_, err := sample().Build(config(t, "SampleNode",
		`{"text":{},"choice":"C","flag":"maybe","whole":1,"list":[[]],"dict":"x","preset":""}`))
	if err == nil {
		t.Fatal("Build accepted invalid attributes")
	}
	for _, name := range []string{"text:", "choice:", "flag:", "whole:", "list:", "dict:", "needed:", "preset:", "SampleNode n1"} {
		if !strings.Contains(err.Error(), name) {
			t.Errorf("%q is not in %q", name, err)
		}
	}
}

func TestMinutesNeverOverflow(t *testing.T) {
	const century = 100 * 365 * 24 * time.Hour
	for whole, want := range map[string]time.Duration{
		"5": 5 * time.Minute, "-2": -2 * time.Minute, "9223372036854775807": century, "-9223372036854775808": -century,
	} {
		var got time.Duration
		typ := node.Type{New: func(c *node.Config) (node.Node, error) {
			got = c.Minutes("m", "")
			return nil, nil
		}}
		if _, err := typ.Build(config(t, "T", `{"m":`+whole+`}`)); err != nil {
			t.Fatal(err)
		}
		if got != want {
			t.Errorf("%s minutes are %v, want %v", whole, got, want)
		}
	}
}

func TestRegistryPanicsOnMistakes(t *testing.T) {
	good := node.Type{Name: "A", New: func(*node.Config) (node.Node, error) { return nil, nil }}
	for name, types := range map[string][]node.Type{
		"twice":   {good, good},
		"unnamed": {{New: good.New}},
		"no New":  {{Name: "B"}},
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("NewRegistry did not panic")
				}
			}()
			node.NewRegistry(types...)
		})
	}
}

// TestLocalize compares Localize with a direct implementation of its rule. For each requested locale, and then for
// English, use the text of that exact locale, else of the bare language, else of any variant of the language. If
// none matches, use the text whose locale sorts first.
func TestLocalize(t *testing.T) {
	locales := rapid.SampledFrom([]string{"en", "EN", "en-GB", "en_US", "de", "de-AT", "de_CH", "fr-CA", "pt-BR", "es"})
	rapid.Check(t, func(rt *rapid.T) {
		names := rapid.SliceOfNDistinct(locales, 0, 4, func(s string) string {
			return strings.ToLower(strings.ReplaceAll(s, "_", "-"))
		}).Draw(rt, "names")
		texts := map[string]string{}
		for _, name := range names {
			texts[name] = "text of " + name
		}
		wanted := rapid.SliceOfN(locales, 0, 3).Draw(rt, "wanted")
		got := node.Localize(texts, wanted, "built in")
		if allowed := best(texts, wanted); !slices.Contains(allowed, got) {
			rt.Fatalf("got %q of %v for %v, want one of %q", got, slices.Sorted(maps.Keys(texts)), wanted, allowed)
		}
	})
}

func best(texts map[string]string, wanted []string) []string {
	if len(texts) == 0 {
		return []string{"built in"}
	}
	plain := func(s string) string { return strings.ToLower(strings.ReplaceAll(s, "_", "-")) }
	language := func(s string) string { return strings.Split(plain(s), "-")[0] }
	pick := func(fits func(name string) bool) (all []string) {
		for name, text := range texts {
			if fits(name) {
				all = append(all, text)
			}
		}
		return all
	}
	for _, want := range append(slices.Clone(wanted), "en") {
		for _, fits := range []func(string) bool{
			func(name string) bool { return plain(name) == plain(want) },
			func(name string) bool { return plain(name) == language(want) },
			func(name string) bool { return language(name) == language(want) },
		} {
			if all := pick(fits); len(all) > 0 {
				return all
			}
		}
	}
	return []string{texts[slices.Sorted(maps.Keys(texts))[0]]}
}

func config(t *testing.T, typeName, attributes string) tree.Config {
	t.Helper()
	c := tree.Config{ID: "n1", Type: typeName}
	if err := json.Unmarshal([]byte(attributes), &c.Attributes); err != nil {
		t.Fatalf("%s: %v", attributes, err)
	}
	return c
}

// The choice among regional variants must not depend on map order, because a login's first step is
// replayed and must produce the same texts.
func TestLocalizePicksFirstRegionalVariant(t *testing.T) {
	texts := map[string]string{"de-LU": "Luxembourg", "de-DE": "Germany", "de-CH": "Switzerland", "de-AT": "Austria", "en": "English"}
	for range 100 {
		if got := node.Localize(texts, []string{"de"}, ""); got != "Austria" {
			t.Fatalf("got %q, want the text of de-AT", got)
		}
	}
}
