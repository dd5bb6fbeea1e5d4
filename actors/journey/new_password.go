package journey

import (
	"slices"

	"sojourn/actors/node"
)

var errPasswordManaged = node.Refusal{
	Reason: node.PasswordManaged,
	Text:   `the LDAP directory accepts no new password from Sojourn: see "sojourn ldap test"`,
}

// asksForUnstorablePassword reports whether v prompts for a new password that the next node could
// not store, because the login's account is in an LDAP directory that accepts none.
func (e *executor) asksForUnstorablePassword(v *vertex) bool {
	if e.state.Account == nil || !v.collectsNewPassword() {
		return false
	}
	next := e.plan.treeByName(e.state.currentFrame().Tree).vertices[v.next[node.Next]]
	if next == nil {
		return false
	}
	storer, ok := next.node.(node.PasswordStorer)
	return ok && storer.StoresPassword() && e.lookupProfile(e.state.AccountName()).Identity.Directory.PasswordReadOnly
}

// collectsNewPassword reports whether the node, or a node on the page, prompts for a new password.
func (v *vertex) collectsNewPassword() bool {
	if v.page != nil {
		return slices.ContainsFunc(v.page.children, (*vertex).collectsNewPassword)
	}
	collector, ok := v.node.(node.PasswordCollector)
	return ok && collector.CollectsNewPassword()
}
