package effect

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"sojourn/actors/script"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// ClaimsRunner runs OpenID Connect claims scripts, which compute the claims that clients receive
// about a user.
type ClaimsRunner struct {
	Scripts *Scripts
	Users   identity.Repository
	// Suffix is the DN suffix of users' universal IDs, such as "ou=am-config".
	Suffix string
	// Program loads one of a realm's scripts by ID. It returns nil if the script does not exist.
	Program func(ctx context.Context, r realm.Name, id string) (*script.Program, error)
}

// Claims runs the realm's OpenID Connect claims script with the given ID and returns its claims. If
// id names a built-in script that the realm has not overridden, nothing runs and found is false.
// Any other missing script is an error. Unlike a node's script, a claims script runs within one
// request, so its calls are not stored for replay.
func (c ClaimsRunner) Claims(ctx context.Context, r realm.Name, id string, input script.ClaimsInput, loadSession func(context.Context) (map[string]string, error)) (claims map[string]json.RawMessage, found bool, err error) {
	p, err := c.Program(ctx, r, id)
	if err != nil {
		return nil, false, err
	}
	if p == nil {
		if _, isBuiltin := script.Builtin(id); !isBuiltin {
			err = &script.Error{Script: id, Text: "script not found"}
		}
		return nil, false, err
	}
	s := c.Scripts
	h := &scriptHost{scripts: s, runner: &Runner{Config{Users: c.Users, Suffix: c.Suffix}}, ctx: ctx, realm: r, program: p, inMemoryOnly: true}
	h.replayLog.Now = s.config.Now()
	if _, err := io.ReadFull(s.config.Rand, h.replayLog.Seed[:]); err != nil {
		return nil, true, fmt.Errorf("generate the script's random seed: %w", err)
	}
	copy(h.invocation.Journey[:], h.replayLog.Seed[:])
	scriptInput := script.Input{Realm: string(r), ScriptID: id, Claims: &input, CookieName: s.config.CookieName}
	if strings.Contains(p.Text, "session") { // loading the session is slow, so skip it unless the script may use it
		if scriptInput.Session, err = loadSession(ctx); err != nil {
			return nil, true, err
		}
	}
	result, err := h.runWithReplay(&scriptInput, readOnlyHost{h})
	return result.Claims, true, err
}

// readOnlyHost is the script.Host for claims scripts. It rejects user updates and emails, because a
// claims script runs whenever a client requests claims.
type readOnlyHost struct{ *scriptHost }

const readOnlyMessage = "a claims script cannot change users or send emails"

// UpdateUser always fails, because claims scripts must not change users.
func (readOnlyHost) UpdateUser(string, map[string][]string) (*script.Identity, error) {
	return nil, forbiddenException(readOnlyMessage)
}

// SendEmail always fails, because claims scripts must not send email.
func (readOnlyHost) SendEmail(script.Mail) error { return forbiddenException(readOnlyMessage) }
