package ui

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A page that shows a secret is the response to its form, so reloading it sends the form again. To recognize that, each
// form has a token, and the response adds the token to a cookie. The browser thus tells any member that it has received
// the secret. If the response is lost, nobody has the secret, and the form can be repeated.
const (
	tokenField     = "form-token"
	spentCookie    = "sojourn-console-spent"
	spentLifetime  = 365 * 24 * time.Hour
	maxSpentTokens = 32
)

// formToken is the time at which a form was rendered, in Unix nanoseconds.
type formToken = int64

var postFormPattern = regexp.MustCompile(`<form [^>]*method="post"[^>]*>`)

// addFormTokens adds a token to each POST form in a page's HTML, so that no template can omit it.
func (r *Request) addFormTokens(content string) string {
	return postFormPattern.ReplaceAllString(content, fmt.Sprintf(`$0<input type="hidden" name="%s" value="%d">`, tokenField, r.Now().UnixNano()))
}

// spendFormTokens makes the browser report from now on that it has sent the submitted form.
func (r *Request) spendFormTokens() {
	spent := parseTokens(append(strings.Fields(r.readCookie(spentCookie)), r.Fields(tokenField)...))
	var latest []string
	for _, token := range spent[max(0, len(spent)-maxSpentTokens):] {
		latest = append(latest, strconv.FormatInt(token, 10))
	}
	r.setCookie(spentCookie, strings.Join(latest, " "), spentLifetime)
}

// isFormSpent reports whether the submitted form has already shown a secret. Once the cookie is full, it assumes so for
// any form that is older than those in the cookie.
func (r *Request) isFormSpent() bool {
	spent := parseTokens(strings.Fields(r.readCookie(spentCookie)))
	isFull := len(spent) >= maxSpentTokens && spent[0] < r.Now().UnixNano() // a time in the future must not block all forms
	return slices.ContainsFunc(parseTokens(r.Fields(tokenField)), func(token formToken) bool {
		return slices.Contains(spent, token) || isFull && token < spent[0]
	})
}

func (r *Request) renderSpentForm() error {
	return r.Render(Page{Title: "This form was already sent", Template: "spent-form", Data: r.returnURL(), Status: http.StatusConflict})
}

// parseTokens returns the valid tokens in texts, oldest first.
func parseTokens(texts []string) (tokens []formToken) {
	for _, text := range texts {
		if token, err := strconv.ParseInt(text, 10, 64); err == nil {
			tokens = append(tokens, token)
		}
	}
	slices.Sort(tokens)
	return tokens
}
