package journey

import (
	"slices"

	"sojourn/actors/callback"
)

// withPasswordOwner returns callbacks with the account's username added to each prompt for a new
// password, so that a password manager knows which account to save the password for. The name is added
// only after the user has passed some authentication step, because the name could otherwise reveal
// which account has an email address.
func (e *executor) withPasswordOwner(callbacks []callback.Callback) []callback.Callback {
	for i, c := range callbacks {
		if c.Type != callback.CreatePassword || c.Out(callback.OutputUsername) != nil {
			continue
		}
		user := e.state.User()
		if user == "" || e.state.Login.Methods.IsZero() && e.state.Login.VerifiedEmail == "" {
			break
		}
		callbacks = slices.Clone(callbacks)
		callbacks[i].Output = append(slices.Clip(c.Output), callback.Entry{Name: callback.OutputUsername, Value: user})
	}
	return callbacks
}
