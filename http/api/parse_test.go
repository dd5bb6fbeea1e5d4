package api

import (
	"errors"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// parseQuery gives the same results as net/url.
func TestQueryAgreesWithNetURL(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		raw := strings.Join(rapid.SliceOfN(rapid.SampledFrom([]string{
			"a=1", "a", "a=", "=x", "", "b=%20+x", "%61=2", "c=a=b", "+=+", "d=%C3%BC", "realm=%2Falpha", "A=3",
		}), 0, 8).Draw(t, "pairs"), "&")
		q, err := parseQuery(raw)
		if err != nil {
			t.Fatal(err)
		}
		want, err := url.ParseQuery(raw)
		if err != nil {
			t.Fatal(err)
		}
		if got := q.All(func(string) bool { return false }); len(want)+len(got) > 0 && !reflect.DeepEqual(got, map[string][]string(want)) {
			t.Fatalf("%q: got %v, want %v", raw, got, want)
		}
		for _, name := range []string{"a", "A", "b", "c", "d", "realm", "none", " "} {
			value, ok := q.Lookup(name)
			if value != want.Get(name) || ok != want.Has(name) {
				t.Fatalf("%q: %s is %q, %v", raw, name, value, ok)
			}
		}
	})
}

// A path that resolves to an endpoint is split correctly into realm, endpoint name and remainder.
func FuzzSplit(f *testing.F) {
	f.Add("realms/root/realms/alpha/authenticate/")
	f.Add("alpha/eu/sessions/x/y")
	f.Add("realms/realms/realms/authenticate")
	in := routeGroup{endpoints: map[string]*endpoint{"authenticate": {}, "sessions": {}}}
	f.Fuzz(func(t *testing.T, path string) {
		where, name, tail := in.splitPath(path)
		if in.endpoints[name] == nil {
			return
		}
		// A simple reference implementation: join the path segments, without "realms" and "root".
		all := strings.Split(path, "/")
		var want strings.Builder
		at := 0
		if where.longForm {
			for ; at+1 < len(all) && all[at] == "realms"; at += 2 {
				if at > 0 || all[at+1] != "root" {
					want.WriteString("/" + all[at+1])
				}
			}
		} else {
			for ; in.endpoints[all[at]] == nil; at++ {
				want.WriteString("/" + all[at])
			}
		}
		spelled := want.String()
		if spelled == "" || (!where.longForm && spelled == "/root") {
			spelled = "/"
		}
		if string(where.realm) != spelled || all[at] != name || strings.Join(all[at+1:], "/") != tail {
			t.Fatalf("%q: realm %q (want %q), endpoint %q, rest %q", path, where.realm, spelled, name, tail)
		}
		if where.prefix != strings.Join(append(all[:at:at], ""), "/") {
			t.Fatalf("%q: the realm was sent as %q", path, where.prefix)
		}
		if strings.Contains(string(where.realm), "//") || (len(where.realm) > 1 && strings.HasSuffix(string(where.realm), "/")) {
			t.Fatalf("%q: realm %q has an empty part", path, where.realm)
		}
	})
}

func FuzzAcceptVersion(f *testing.F) {
	f.Add("resource=2.0, protocol=1.0")
	f.Add("protocol=2.2,resource=4")
	f.Fuzz(func(t *testing.T, text string) {
		got, err := parseAcceptVersion([]string{text})
		if err != nil {
			var known Error
			if !errors.As(err, &known) || known.Status != http.StatusBadRequest {
				t.Fatalf("%q: %v", text, err)
			}
			return
		}
		if got == (version{}) {
			return
		}
		again, err := parseAcceptVersion([]string{"resource=" + got.String()})
		if err != nil || again != got {
			t.Fatalf("%q: %v became %v, %v", text, got, again, err)
		}
	})
}

func TestLocales(t *testing.T) {
	for _, c := range []struct {
		name, parameter string
		header          []string
		want            []string
	}{
		{"none", "", nil, nil},
		{"parameter wins", "fr_CA", []string{"de"}, []string{"fr_CA"}},
		{"parameter that is none", "../x", []string{"de"}, []string{"de"}},
		{"any language", "", []string{"*"}, nil},
		{"by quality, then order", "", []string{"de;q=0.5, fr;q=0.9,en-GB , it; q=0.9"}, []string{"en-GB", "fr", "it", "de"}},
		{"quality zero, and nonsense", "", []string{"de;q=0, fr;q=x, en;q=2, it;q=NaN, 9, es"}, []string{"es"}},
		{"at most ten", "", []string{strings.Repeat("en,", 30)}, strings.Split(strings.Repeat(",en", maxLocales)[1:], ",")},
		{"cut at a comma", "", []string{strings.Repeat("x", 5) + "," + strings.Repeat("y", maxLanguageBytes)}, []string{"xxxxx"}},
		{"endless", "", []string{strings.Repeat("y", 2*maxLanguageBytes)}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := parseLocales(c.parameter, c.header); !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
