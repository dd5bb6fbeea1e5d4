package changelog

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func TestCompare(t *testing.T) {
	long := func(middle string) string {
		return string(encodeJSON(strings.Repeat("the same line\n", 100) + middle + "\nend"))
	}
	for name, tt := range map[string]struct{ before, after, want string }{
		"nested value":   {`{"a":{"b":1,"c":2}}`, `{"a":{"c":2,"b":3}}`, `[{"path":"a.b","before":1,"after":3}]`},
		"creation":       {``, `{"a":["x"],"b":"","c":[],"d":null}`, `[{"path":"a","after":["x"]}]`},
		"other spelling": {`{"a":"\u003c"}`, `{"a": "<"}`, `null`},
		"secret by name": {`{"clientSecret":"old"}`, `{"clientSecret":"new"}`, `[{"path":"clientSecret","secret":true}]`},
		"secret parent":  {`{}`, `{"list":[{"apiKey":{"$string":"x"}}]}`, `[{"path":"list.0.apiKey.$string","secret":true}]`},
		"listed secret":  {`{"headers":{"X":"1"},"headersOn":1}`, `{}`, `[{"path":"headers.X","secret":true},{"path":"headersOn","before":1}]`},
		"URL's password": {`{}`, `{"uri":"https://me:pw@example.com/"}`, `[{"path":"uri","secret":true}]`},
		"flag":           {`{}`, `{"issueRefreshToken":true}`, `[{"path":"issueRefreshToken","after":true}]`},
		"long text":      {`{"a":` + long("old") + `}`, `{"a":` + long("new") + `}`, `[{"path":"a","before":["old"],"after":["new"],"excerpt":true}]`},
	} {
		if got := encodeJSON(Compare([]byte(tt.before), []byte(tt.after), []string{"headers"})); string(got) != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}

func TestLines(t *testing.T) {
	for _, tt := range []struct{ before, after, want string }{
		{`15`, `20`, "[{- 15} {+ 20}]"},
		{`["a","b"]`, `["b","c"]`, "[{- a} {  b} {+ c}]"},
		{`["a","b"]`, `["b","a"]`, "[{+ b} {  a} {- b}]"},
		{`"a\nb\nc"`, `"new\na\nc\nb"`, "[{+ new} {  a} {+ c} {  b} {- c}]"},
		{`"a\r\nb"`, `"a\nb\n"`, "[{- a} {- b} {+ a} {+ b}]"},
		{``, `"a\nb"`, "[{+ a} {+ b}]"},
	} {
		if got := fmt.Sprint(Field{Before: []byte(tt.before), After: []byte(tt.after)}.Lines()); got != tt.want {
			t.Errorf("%s to %s: got %s, want %s", tt.before, tt.after, got, tt.want)
		}
	}
}

func TestExcerptShowsMovedLine(t *testing.T) {
	script := func(lines string) []byte {
		return encodeJSON(map[string]string{"script": lines + strings.Repeat("unchanged\n", 200)})
	}
	fields := Compare(script("allow\ndeny\n"), script("deny\nallow\n// tidied\n"), nil)
	if got, want := fmt.Sprint(fields[0].Lines()), "[{- deny} {+ deny} {+ // tidied}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// BenchmarkCompareScripts compares scripts of 1 MiB whose short lines repeat, which is the worst case
// of a line diff.
func BenchmarkCompareScripts(b *testing.B) {
	script := func(lines string) []byte {
		return encodeJSON(map[string]string{"script": strings.Repeat(lines, 1<<20/len(lines))})
	}
	before := script("a\nb\n")
	for name, after := range map[string][]byte{
		"replaced":  script("c\nd\n"),
		"reordered": script("a\na\nb\nb\n"),
		"scattered": script(strings.Repeat("a\nb\n", 2000) + "c\n"),
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				Compare(before, after, nil)
			}
		})
	}
}

func TestPackLimitsChanges(t *testing.T) {
	huge := map[string]string{}
	for i := range 200 {
		huge[fmt.Sprint("field", i)] = strings.Repeat(fmt.Sprint(i, "\n"), 2000)
	}
	o := Object{Kind: "script", ID: strings.Repeat("x", 8000), Fields: Compare(nil, encodeJSON(huge), nil)}
	packs := Pack(slices.Repeat([]Object{o}, 5))
	if n := len(slices.Concat(packs...)); n != 5 {
		t.Errorf("%d of 5 objects remain", n)
	}
	for _, pack := range packs {
		if size := len(encodeJSON(pack)); size > maxChangeBytes+100 || !pack[0].Incomplete || len(pack[0].Fields) == 0 {
			t.Errorf("%d bytes with %d fields, incomplete: %v", size, len(pack[0].Fields), pack[0].Incomplete)
		}
	}
}

// history builds changes, each a pause after the previous one.
type history struct {
	changes []Change // newest first
	now     time.Time
}

func (h *history) add(pause time.Duration, realm, author, kind, id string) Change {
	h.now = cmp.Or(h.now, noon).Add(pause)
	c := Change{
		ID: NewID(h.now, 1), Time: h.now, Realm: realm, Origin: Origin{Author: author, Via: ViaREST, Transaction: id},
		Objects: []Object{{Kind: kind, ID: id, Operation: Modified, Fields: []Field{{Path: "a", After: json.RawMessage("1")}}}},
	}
	h.changes = slices.Insert(h.changes, 0, c)
	return c
}

// find returns the first objects of all pages of q's results.
func (h *history) find(q Query) (ids []string) {
	for {
		s := NewSearch(q)
		for _, c := range h.changes {
			if c.ID >= s.FirstID && !s.Visit(c.ID, c.Encode()) {
				break
			}
		}
		for _, c := range s.Page.Changes {
			ids = append(ids, c.Objects[0].ID)
		}
		if q.After = s.Page.Next; q.After == "" {
			return ids
		}
	}
}

func (h *history) compact(budget int) Compaction {
	c := Compact(h.changes, budget)
	h.changes = slices.DeleteFunc(h.changes, func(old Change) bool { return slices.Contains(c.Remove, old.ID) })
	for _, rewritten := range c.Rewrite {
		h.changes[slices.IndexFunc(h.changes, func(old Change) bool { return old.ID == rewritten.ID })] = rewritten
	}
	return c
}

func TestSearch(t *testing.T) {
	var h history
	h.add(time.Hour, "/", "Ann", "settings", "session")
	second := h.add(time.Hour, "/staff", "bob", "client", "Grafana")
	third := h.add(time.Hour, "/staff/eu", "ann", "client", "wiki\tpage")
	h.add(time.Hour, "/staffing", "anna", "tree", "Login")
	for want, q := range map[string]Query{
		"Login,wiki\tpage,Grafana,session": {Within: "/", Limit: 1},
		"wiki\tpage,Grafana":               {Within: "/staff"},
		"wiki\tpage,session":               {Author: "ANN"},
		"Grafana":                          {Kind: "client", Object: "fAn"},
		"wiki\tpage":                       {Since: third.Time, Until: third.Time},
		"session":                          {After: second.ID},
		"":                                 {ID: second.ID, Within: "/staffing"},
	} {
		if got := strings.Join(h.find(q), ","); got != want {
			t.Errorf("%+v: got %q, want %q", q, got, want)
		}
	}
}

func TestQueryRoundTrip(t *testing.T) {
	q := Query{Kind: "client", Object: "a b", Author: "ann", Via: ViaFiles, Since: noon, Until: noon.Add(time.Microsecond), ID: "1", After: "2", Limit: 7}
	if got, err := ParseQuery(q.Values().Get); err != nil || !reflect.DeepEqual(got, q) {
		t.Errorf("got %+v, %v", got, err)
	}
}

// An import is summarized, and displaces neither older changes nor another change that was made during it.
func TestCompactSummarizesImports(t *testing.T) {
	var h history
	old := h.add(time.Hour, "/", "ann", "client", "old")
	var during Change
	for i := range 1000 {
		if h.add(time.Minute*time.Duration(1-min(i, 1))+time.Millisecond, "/", "ann", "client", fmt.Sprint("imported-", i)); i == 500 {
			during = h.add(time.Millisecond, "/", "ann", "settings", "during")
		}
	}
	if c := h.compact(100 * Cost(0)); c.Lost != 0 {
		t.Errorf("%d changes were lost", c.Lost)
	}
	for _, want := range []Change{old, during} {
		if !slices.ContainsFunc(h.changes, func(c Change) bool { return reflect.DeepEqual(c, want) }) {
			t.Errorf("the change of %s is not intact", want.Objects[0].ID)
		}
	}
	if len(h.find(Query{Object: "imported-123"})) != 1 {
		t.Error("an imported client is not listed")
	}
}

// A compacted history fits its budget, accounts for every change of a realm, and retains a quiet realm's.
func TestCompactProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var h history
		h.add(time.Hour, "/quiet", "ann", "client", "only")
		made := map[string]int{"/quiet": 1}
		for range rapid.IntRange(1, 4).Draw(t, "rounds") {
			realm, pause := rapid.SampledFrom([]string{"/", "/busy"}).Draw(t, "realm"), rapid.SampledFrom([]time.Duration{time.Second, time.Hour}).Draw(t, "pause")
			for i := range rapid.IntRange(1, 80).Draw(t, "changes") {
				h.add(pause, realm, "bob", "client", fmt.Sprint(i))
				made[realm]++
			}
			budget := rapid.IntRange(30, 60).Draw(t, "budget") * Cost(0)
			h.compact(budget)
			counted, cost := map[string]int{}, 0
			for _, c := range h.changes {
				counted[c.Realm] += len(c.Objects) + c.RemovedBefore
				cost += Cost(len(c.Encode()))
			}
			if cost > budget+Cost(0) || !reflect.DeepEqual(counted, made) {
				t.Fatalf("cost %d of %d; accounted for %v of %v", cost, budget, counted, made)
			}
		}
	})
}

func FuzzStoredChange(f *testing.F) {
	f.Add([]byte(`{"a":[{"b":"c"}]}`), "name\twith\nseparators")
	f.Fuzz(func(t *testing.T, body []byte, name string) {
		_, _ = Decode(body)
		NewSearch(Query{Object: name}).Visit("", body)
		c := Change{ID: NewID(noon, 0), Realm: "/" + name, Origin: Origin{Author: name}, Objects: []Object{{ID: name, Fields: Compare(nil, body, nil)}}}
		s := NewSearch(Query{Within: c.Realm, Author: name, Object: name})
		if s.Visit(c.ID, c.Encode()); len(s.Page.Changes) != 1 {
			t.Errorf("the change of %q is not found", name)
		}
	})
}
