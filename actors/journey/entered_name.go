package journey

import (
	"maps"

	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// guardEmailLogin returns the effect to run in place of the requested one. It prevents an email address
// from passing the password check if the journey has already treated that address as a username. An
// earlier node, such as a passkey lookup or a script that checks a list of names, would have found
// nothing under the address, and may have chosen a weaker path.
func (e *executor) guardEmailLogin(effect any) any {
	switch effect := effect.(type) {
	case node.Authenticate:
		effect.AllowEmail = effect.AllowEmail && e.state.Login.EmailEntered
		return effect
	case node.Lookup:
		if effect.Entered {
			return effect
		}
	case node.SendHTTPRequest:
		if effect.Anonymous {
			return effect
		}
	case node.Update, node.RecordMetric, node.ReadValue:
		return effect
	}
	e.state.Login.EmailEntered = false
	return effect
}

// followRename continues the login under the new name of an account that the login has just renamed.
// The rename has revoked the request's session. That session still counts for the rest of this request,
// so that a login that ends now creates a replacement session.
func (e *executor) followRename(renamed node.UserResult) {
	former, name := renamed.FormerName, renamed.Identity.Name
	e.renamedUser = true
	if l := &e.state.Login; l.isForUser(former) {
		l.User, l.ID = identity.Key(name), renamed.Identity.AccountID()
	}
	if identity.SameName(e.state.Ending.User, former) {
		e.state.Ending.User, e.state.Ending.UniversalID = name, renamed.UniversalID
		e.state.Values.PutShared(node.KeyUniversalID, renamed.UniversalID)
	}
	e.state.Values.ReplaceUsername(former, name)
	if hasSession(&e.request, former) {
		e.request.Session = maps.Clone(e.request.Session)
		e.request.Session[node.PropertyUser] = name
		e.env.Request, e.renamedSession = &e.request, true
	}
}
