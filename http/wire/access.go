package wire

import "slices"

// MaxAccessChecks limits the applications in an AccessList.
const MaxAccessChecks = 10

// AccessList says which applications one user can open. More is true if further ones match the search.
type AccessList struct {
	Applications []Access `json:"applications"`
	More         bool     `json:"more"`
	// LacksMethod is true if the realm has disabled every method with which the user could sign in.
	LacksMethod bool `json:"lacksMethod,omitempty"`
}

// AccessQuery selects the applications of an AccessList.
type AccessQuery struct {
	// Application is a part of an ID or name, or the URL of a page behind forward auth.
	Application string
	// Method and PolicySet apply only to a URL. The defaults are GET, and the applications on the URL's host.
	Method, PolicySet string
}

// Access is the access decision for one application.
type Access struct {
	ID      string `json:"_id"`
	Name    string `json:"name"`
	Allowed bool   `json:"allowed"`
	// Reason says why access is refused, or what the login must include.
	Reason string `json:"reason,omitempty"`
	// DependsOnPage is true if the application has rules or policies, and the check was not about one of its URLs.
	DependsOnPage bool `json:"dependsOnPage,omitempty"`
}

// HasPages reports whether access to one of the applications depends on the page.
func (l AccessList) HasPages() bool {
	return slices.ContainsFunc(l.Applications, func(a Access) bool { return a.DependsOnPage })
}
