package urlmatch

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// matchCases holds patterns with resources that match, and after "|" some that do not. "~" is https://a.example.
func matchCases() []string {
	return []string{
		"~/* ~ ~/ ~/x/y.html ~:443/x ~:0443/x ~./x https://u:p@a.example/x ~/x#?a | ~/x?q=1 ~/x? ~:8443/x http://a.example/x https://a.example@b.test/",
		"~/*?* ~/x?q=1 ~/x? | ~/x",
		"~/app ~/APP | ~/app/ ~/app/x",
		"~/app/* ~/app/ ~//app//x ~/pub/../app/x ~/app/x/.. https://A.EXAMPLE/APP/x ~/%61pp/x HTTPS://a.example/app/x | ~/app ~/apple ~/app;v=1/x ~/app%2Fx",
		"~/app* ~/apple/x |",
		"~/pub/* | ~/pub/.. ~/pub/%2e%2e/app/x",
		"~/-*- ~/ ~/x ~/x/ | ~/x/y ~/x?q=1",
		"~/u/-*-/edit ~/u/7/edit | ~/u/7/8/edit",
		"~/u/*/edit ~/u/7/8/edit | ~/u/edit",
		"~/*.html ~/x/y.html | ~/x.html.bak ~/x?.html",
		"~/v-*- ~/v1 | ~/xv1",
		"~/café/%2a ~/CAF%C3%89/* | ~/café/x",
		"~/admin ~/adm%C4%B1n |",
		"~/s?a=1&b=2 ~/s?b=2&%61=1 | ~/s?a=1%26b=2",
		"~/s?a=1 | ~/s?a=1&b=2",
		"~/s?a=* ~/s?a=1&b=2 |",
		"~/s?b=* | ~/s?b=2&a=1",
		"*://*:*/* http://b.example:8080/x http://[::1]/ | ~/x?q=1 /x",
		"*://a.example/* ~/x | ~:8443/x",
		"https://*.example/* https://b.c.example/x | https://example/x https://b.test/c.example/x",
		"http*://a.example/* http://a.example:8080/x |",
		"/app/* /app/x /app/x?q=1 /pub/../app/x /app/x?u=http://b | ~/app/x",
		"/*.html /x.html | /admin?x.html",
		"door://house/* door://house/front |",
		"door://* door://house/front |",
		"* profile ~/x?q=1 |",
	}
}

func expand(line string) []string {
	return strings.Fields(strings.ReplaceAll(line, "~", "https://a.example"))
}

func TestPatterns(t *testing.T) {
	for _, line := range matchCases() {
		words := expand(line)
		p, err := ParsePattern(words[0])
		if err != nil {
			t.Fatal(err)
		}
		want := true
		for _, text := range words[1:] {
			if text == "|" {
				want = false
			} else if r, err := Parse(text); err != nil || p.Matches(r) != want {
				t.Errorf("%s against %s: %v, want the match %t", words[0], text, err, want)
			}
		}
	}
	for _, text := range []string{"", "/*/-*-", "https://a.example:x/"} {
		if _, err := ParsePattern(text); err == nil {
			t.Errorf("the pattern %q is accepted", text)
		}
	}
}

// slowGlob is the obvious matcher, which backtracks.
func slowGlob(pattern, s string) bool {
	if rest, ok := strings.CutPrefix(pattern, "-*-"); ok {
		return slowGlob(rest, s) || s != "" && s[0] != '/' && slowGlob(pattern, s[1:])
	}
	if rest, ok := strings.CutPrefix(pattern, "*"); ok {
		return slowGlob(rest, s) || s != "" && slowGlob(pattern, s[1:])
	}
	return pattern == "" && s == "" || pattern != "" && s != "" && pattern[0] == s[0] && slowGlob(pattern[1:], s[1:])
}

func FuzzMatch(f *testing.F) {
	for _, line := range matchCases() {
		words := expand(line)
		for _, resource := range words[1:] {
			f.Add(words[0], resource)
		}
	}
	f.Fuzz(func(t *testing.T, pattern, resource string) {
		if strings.Count(pattern, "*") < 4 && len(resource) < 60 && Glob(pattern, resource) != slowGlob(pattern, resource) {
			t.Errorf("Glob(%q, %q) differs from the obvious matcher", pattern, resource)
		}
		p, patternErr := ParsePattern(pattern)
		r, err := Parse(resource)
		if patternErr != nil || err != nil {
			return
		}
		var index Index
		index.Add(p, 7)
		if isFound := slices.Equal(index.Find(nil, r), []int{7}); isFound != p.Matches(r) {
			t.Errorf("%q against %q: the index gives %t", pattern, resource, isFound)
		}
		if strings.HasPrefix(r.path, "/") && (strings.Contains(r.path+"/", "/../") || strings.Contains(r.path, "//")) {
			t.Errorf("%q is normalized to %q", resource, r.path)
		}
	})
}

// reachesAdmin reports whether a rule for /admin covers the target.
func reachesAdmin(target string, allowsAmbiguous bool) (bool, error) {
	patterns, _ := ParseSubtree("/admin/**")
	v, err := ParseVisit("https://a.example", target, nil, allowsAmbiguous)
	return slices.ContainsFunc(patterns, func(p Pattern) bool { return slices.ContainsFunc(v.Resources, p.Matches) }), err
}

func TestVisits(t *testing.T) {
	for want, targets := range map[string]string{
		"covered":   "/admin /admin/ /ADMIN/x?a /admin? /%61dmin//x /admin%3Fx /%EF%BD%81dmin /%2561dmin /admin%252e /admin%E2%80%A6 /admin%2500x /ad%2509min",
		"other":     "/ /administrator /x/admin /x?/admin /.well-known/x /100%25 /a%20b /x?a=%2F;.. /20%25deal.pdf /wait%E2%80%A6 /100%2510",
		"ambiguous": `/admin%2Fx /admin\x /admin%5cx /admin;v=1/x /;/admin /admin%3B /admin%252Fx /admin. /admin%20/x /admin/%ff /;a%2Fb/admin/x /;%5Cx/admin /;%252Fb/admin /;a\b/admin /%3Ba%252Fb/admin /\x/admin`,
		"invalid":   "/%25u0061dmin /admin::$DATA /admin:%24i30/x admin //x/admin /x/../admin /admin/../x /x/%2e%2E/admin /x/..;/admin /x%2f..%2fadmin /x/%3B%252F/..%3B/admin /x/.%3B%252Fa/admin /./admin /admin%00 /x/%252e%252e/admin /x/%E2%80%A5/admin /admin%0a /x#/admin /%u0061dmin /%25252561dmin",
	} {
		for target := range strings.FieldsSeq(targets) {
			_, strictErr := reachesAdmin(target, false)
			isCovered, err := reachesAdmin(target, true)
			got := "other"
			switch {
			case err != nil && strictErr != nil:
				got = "invalid"
			case errors.Is(strictErr, ErrAmbiguous) && isCovered:
				got = "ambiguous"
			case isCovered:
				got = "covered"
			}
			if got != want || want == "other" && strictErr != nil {
				t.Errorf("%s is %s, want %s: %v", target, got, want, strictErr)
			}
		}
	}
}

func TestMethodOverrides(t *testing.T) {
	for query, want := range map[string]bool{"_method": true, ".method": true, "_method[]": true, "_method%5Ba%5D": true, "_method%00x": true, "_methods": false} {
		if v, err := ParseVisit("https://a.example", "/x?"+query+"=delete", nil, false); err != nil || slices.Contains(v.Methods, "DELETE") != want {
			t.Errorf("%s gives %v, %v", query, v.Methods, err)
		}
	}
}

// No target is admitted that a server would route to /admin after the usual steps, in the order that the bytes select.
func FuzzVisit(f *testing.F) {
	for _, target := range []string{"/x/../admin", "/admin;a/b", `/\admin`, "/%2561dmin", "/Admin./", "/x%2f..%2fadmin", "/x/y", "/;a%2Fb/admin", "/%3B%252Fb/admin"} {
		f.Add(target, []byte{0, 0, 1, 2, 3, 4, 3, 5})
		f.Add(target, []byte{2, 0, 2, 0, 3})
	}
	eachSegment := func(change func(string) string) func(string) string {
		return func(path string) string {
			segments := strings.Split(path, "/")
			for i := range segments {
				segments[i] = change(segments[i])
			}
			return strings.Join(segments, "/")
		}
	}
	steps := []func(string) string{
		Unescape, strings.NewReplacer(`\`, "/").Replace, eachSegment(func(s string) string { return strings.Split(s, ";")[0] }),
		cleanPath, eachSegment(func(s string) string { return strings.TrimRight(s, ". ") }), strings.ToLower,
	}
	f.Fuzz(func(t *testing.T, target string, order []byte) {
		if isCovered, err := reachesAdmin(target, true); isCovered || err != nil {
			return
		}
		path, _, _ := strings.Cut(target, "?")
		for _, i := range order {
			path = steps[int(i)%len(steps)](path)
		}
		if strings.HasPrefix(path+"/", "/admin/") {
			t.Errorf("%q is admitted, and can mean %q", target, path)
		}
	})
}
