package journey

import (
	"sojourn/actors/node"
	"sojourn/internal/codec"
)

// Attribution specifies under which version and application a login is counted. It is determined when the
// login starts and travels with its state, so that all members count the login's steps in the same way. It
// serves only for statistics, because anyone can start a login for any application.
type Attribution struct {
	// VersionNumber is the number that the journey's history had for the journey, or zero if it is unknown.
	// Unlike Version, it differs after a rollback.
	VersionNumber int `json:"number,omitempty"`
	// Application is the ID of an OAuth client, the origin of a site, or empty.
	Application string `json:"app,omitempty"`
}

// Serialize encodes or decodes a in binary form.
func (a *Attribution) Serialize(c *codec.Codec) { c.Serialize(&a.VersionNumber, &a.Application) }

// ParameterBackground is the query parameter that marks a login which a page has started without the user's
// action, as passkey autofill does.
const ParameterBackground = "sojournBackground"

// IsBackground reports whether r, the first request of a login, has ParameterBackground. Unless its start is stored,
// such a login is counted only once it is answered.
func IsBackground(r *node.Request) bool { return len(r.Parameters[ParameterBackground]) > 0 }
