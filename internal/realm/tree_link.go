package realm

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// TreeLinks lead from the pages of a realm to its journeys: a tree says so itself, beside what its
// editor keeps in uiConfig.
type TreeLinks struct {
	// Login stand under the page to log in at, Account on a user's own account.
	Login, Account []TreeLink
}

// TreeLink is a link to a journey, with a text for each language.
type TreeLink struct {
	Tree  string
	Texts map[string]string
}

// Add reads the document of a tree, which may link to itself from several pages.
func (l *TreeLinks) Add(name string, document json.RawMessage) {
	var t struct {
		Enabled   *bool             `json:"enabled"`
		InnerOnly bool              `json:"innerTreeOnly"`
		UI        map[string]string `json:"uiConfig"`
	}
	if json.Unmarshal(document, &t) != nil || t.InnerOnly || t.Enabled != nil && !*t.Enabled {
		return
	}
	for key, links := range map[string]*[]TreeLink{"loginLink": &l.Login, "accountLink": &l.Account} {
		var texts map[string]string
		if json.Unmarshal([]byte(t.UI[key]), &texts) == nil && len(texts) > 0 {
			*links = append(*links, TreeLink{name, texts})
		}
	}
}

// Text is the link's in a language, else in a related one, else in English, else in the first.
func (l TreeLink) Text(language string) string {
	base, _, _ := strings.Cut(language, "-")
	if text := cmp.Or(l.Texts[language], l.Texts[base], l.Texts["en"]); text != "" {
		return text
	}
	return l.Texts[slices.Min(slices.Collect(maps.Keys(l.Texts)))]
}
