package page_test

import (
	"slices"
	"testing"
)

// Links in PingAM's format, with the route in the URL fragment, are rewritten so that they work without
// JavaScript.
func TestFragmentLinksAreRewritten(t *testing.T) {
	g := newGallery(t)
	shown := parse(t, g.get(login+"?authIndexType=service&authIndexValue=Links&goto=%2Fa").Body.String())
	var got []string
	for _, a := range shown.all("a")[:6] {
		at, _ := attr(a, "href")
		got = append(got, at)
	}
	want := []string{
		"/am/XUI/?goto=%2Fa&service=Text", "/am/XUI/?goto=%2Fa&realm=%2Falpha&service=Code", "/am/XUI/?goto=%2Fb&service=A+%26+B",
		"/am/XUI/logout?authIndexType=service&authIndexValue=Links&goto=%2Fa", "#why", "/help#/service/Text",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the links lead to\n%q, want\n%q", got, want)
	}
}
