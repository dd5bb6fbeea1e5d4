package realm

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// TreeLinks holds the links from a realm's pages to its journeys. A journey declares its links in
// uiConfig, where the journey editor also stores its data.
type TreeLinks struct {
	// Login and Account list links that each start a journey. Those in Login are shown on the login
	// page, and those in Account on the user's account page.
	Login, Account []TreeLink
	// WithoutPassword names the journeys that refuse passwords, so that the login page must not ask for one.
	WithoutPassword []string
}

// TreeLink is a link to a journey, with its label in each language.
type TreeLink struct {
	Tree  string
	Texts map[string]string
	// StartsWithPasskey is true if the journey's first node asks for a passkey.
	StartsWithPasskey bool
}

// Add collects the links that start the journey treeName from the login page or the account page,
// as declared in the uiConfig field of its document. It ignores journeys that are invalid,
// disabled, or can only run inside another journey.
func (l *TreeLinks) Add(treeName string, document json.RawMessage) {
	var t struct {
		Enabled   *bool             `json:"enabled"`
		InnerOnly bool              `json:"innerTreeOnly"`
		UI        map[string]string `json:"uiConfig"`
		Entry     string            `json:"entryNodeId"`
		Nodes     map[string]struct {
			Type string `json:"nodeType"`
		} `json:"nodes"`
	}
	if json.Unmarshal(document, &t) != nil || t.InnerOnly || t.Enabled != nil && !*t.Enabled {
		return
	}
	startsWithPasskey := strings.TrimPrefix(t.Nodes[t.Entry].Type, "product-") == "WebAuthnAuthenticationNode"
	for key, links := range map[string]*[]TreeLink{"loginLink": &l.Login, "accountLink": &l.Account} {
		var texts map[string]string
		if json.Unmarshal([]byte(t.UI[key]), &texts) == nil && len(texts) > 0 {
			*links = append(*links, TreeLink{treeName, texts, startsWithPasskey})
		}
	}
}

// Text returns the link's label in language. It falls back to the base language, then to English,
// then to the alphabetically first language.
func (l TreeLink) Text(language string) string {
	base, _, _ := strings.Cut(language, "-")
	if text := cmp.Or(l.Texts[language], l.Texts[base], l.Texts["en"]); text != "" {
		return text
	}
	return l.Texts[slices.Min(slices.Collect(maps.Keys(l.Texts)))]
}
