package applications

import (
	"fmt"
	"strings"

	"sojourn/http/clientstatus"
	"sojourn/http/console/ui"
)

// problem is a refused request as the console explains it.
type problem struct {
	clientstatus.Error

	// Application is the display name. ErrorsLink leads to the application's latest errors.
	Application, ErrorsLink string
	// Diff is set if a redirect URI was refused. ReviewLink is set if the administrator can register
	// that URI.
	Diff       *uriDiff
	ReviewLink string
}

// newProblem explains an error of an application.
func newProblem(r *ui.Request, app clientstatus.Status, e clientstatus.Error) *problem {
	p := &problem{Error: e, Application: app.Name, ErrorsLink: r.URL(viewPath, "name", app.ID) + "#errors"}
	if e.RedirectURI == "" {
		return p
	}
	registered, purpose := app.Redirects, ""
	if e.IsLogout() {
		registered, purpose = app.LogoutRedirects, "logout"
	}
	p.Diff = new(compareURIs(e.RedirectURI, registered))
	if r.CanConfigure() && !e.Resolved {
		p.ReviewLink = r.URL(redirectPath, "name", app.ID, "uri", e.RedirectURI, "for", purpose)
	}
	return p
}

// Summary says in a few words what was wrong with the request.
func (p problem) Summary() string {
	switch {
	case p.Diff != nil && p.IsLogout():
		return "The post-logout redirect URI is not registered"
	case p.Diff != nil:
		return "The redirect URI is not registered"
	case p.Code == "invalid_client":
		return "The client secret or key is wrong or missing"
	}
	return strings.TrimSuffix(escapeInvisible(p.Reason), ".")
}

// uriDiff compares a refused redirect URI with the most similar registered one. It holds their common
// prefix, their common suffix, and the differing middle part of each.
type uriDiff struct {
	Prefix, Refused, Registered, Suffix string
	// HasRegistered is false if the application has no URI to compare with.
	HasRegistered bool
}

// compareURIs compares a refused redirect URI with the registered URI that differs least from it.
func compareURIs(refused string, registered []string) uriDiff {
	refused = escapeInvisible(refused)
	best := uriDiff{Refused: refused}
	for _, uri := range registered {
		uri = escapeInvisible(uri)
		shorter, start, end := min(len(refused), len(uri)), 0, 0
		for start < shorter && refused[start] == uri[start] {
			start++
		}
		for start+end < shorter && refused[len(refused)-1-end] == uri[len(uri)-1-end] {
			end++
		}
		diff := uriDiff{refused[:start], refused[start : len(refused)-end], uri[start : len(uri)-end], uri[len(uri)-end:], true}
		if !best.HasRegistered || len(diff.Refused+diff.Registered) < len(best.Refused+best.Registered) {
			best = diff
		}
	}
	return best
}

// escapeInvisible replaces all characters except printable ASCII with escapes such as \u0430, so that a
// stranger's text cannot imitate another by look-alike letters or a change of writing direction.
func escapeInvisible(text string) string {
	var b strings.Builder
	for _, c := range text {
		if c < ' ' || c > '~' {
			fmt.Fprintf(&b, `\u%04x`, c)
		} else {
			b.WriteRune(c)
		}
	}
	return b.String()
}
