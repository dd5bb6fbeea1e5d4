package identity

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Limits on the search terms of one user, which bound the size of an index.
const (
	maxSearchTerms     = 24
	maxSearchTermBytes = 96
)

// SearchAttributes returns the attributes by which a search finds a user, in addition to the username.
func SearchAttributes() []string {
	return []string{AttributeEmail, "givenName", "sn", "cn", "displayName"}
}

// FullName returns the name by which people know the user, or "" if the profile has none.
func (i Identity) FullName() string {
	return cmp.Or(i.FirstValue("displayName"), i.FirstValue("cn"), strings.TrimSpace(i.FirstValue("givenName")+" "+i.FirstValue("sn")))
}

// SearchKey normalizes text for a search. In addition to what Key does, it removes accents, treats
// commas, hyphens and control characters as spaces, and truncates long text.
func SearchKey(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		text = norm.NFD.String(Key(StripInvisible(text)))
	}
	text = strings.Map(func(r rune) rune {
		switch {
		case r == ',' || r == '-' || unicode.IsControl(r):
			return ' '
		case r >= '\u0300' && r <= '\u036f': // the block of combining diacritical marks
			return -1
		}
		return unicode.ToLower(r)
	}, text)
	return truncateTerm(strings.Join(strings.Fields(text), " "))
}

func truncateTerm(term string) string { return term[:min(len(term), maxSearchTermBytes)] }

// SearchTerms returns the sorted terms by which a prefix search finds the user: the username, the email
// addresses, and each full name starting at each of its words, such as "ann lee" and "lee ann".
func (i Identity) SearchTerms() []string {
	var terms []string
	add := func(term string) {
		if term != "" && len(terms) < maxSearchTerms && !slices.Contains(terms, term) {
			terms = append(terms, term)
		}
	}
	add(SearchKey(i.Name))
	givenAndSurname := strings.Join(slices.Concat(i.Values("givenName"), i.Values("sn")), " ")
	for _, name := range slices.Concat([]string{givenAndSurname}, i.Values("cn"), i.Values("displayName")) {
		words := strings.Fields(SearchKey(name))
		for first := range min(len(words), maxSearchTerms/4) { // leave room for the other names and the addresses
			add(strings.Join(slices.Concat(words[first:], words[:first]), " "))
		}
	}
	for _, address := range i.Values(AttributeEmail) {
		add(SearchKey(address))
	}
	slices.Sort(terms)
	return terms
}

// FirstSearchTerm returns the first of SearchTerms that starts with key, which is a SearchKey. It
// returns false if a search for key does not find the user.
func (i Identity) FirstSearchTerm(key string) (string, bool) {
	for _, term := range i.SearchTerms() {
		if strings.HasPrefix(term, key) {
			return term, true
		}
	}
	return "", false
}

// SearchPage is one page of the users that a search finds. Next is the opaque position at which the
// search continues, or empty on the last page.
type SearchPage struct {
	Users []Identity
	Next  string
}

// ErrSearchUnsupported means that a member has too little memory to index the names of its users.
var ErrSearchUnsupported = errors.New("there are too many users to search by name with this member's memory")
