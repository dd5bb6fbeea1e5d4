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

// Claimants run scripts that say what applications are told of users.
type Claimants struct {
	Scripts *Scripts
	Users   identity.Repository
	// Suffix is that of Config.
	Suffix string
	// Program finds a script of a realm, nil when there is none.
	Program func(ctx context.Context, r realm.Name, id string) (*script.Program, error)
}

// Claims runs a script. Where the realm has none under an id that every AM has, known is false. Any
// other that is not there is a fault: what it would say nobody knows. It is over when the application has
// its answer, so nothing that its calls bring is kept for other members.
func (c Claimants) Claims(ctx context.Context, r realm.Name, id string, about script.Claims, session func(context.Context) (map[string]string, error)) (told map[string]json.RawMessage, known bool, err error) {
	p, err := c.Program(ctx, r, id)
	if err != nil {
		return nil, false, err
	}
	if p == nil {
		if _, stock := script.Stock(id); !stock {
			err = &script.Error{Script: id, Text: "script not found"}
		}
		return nil, false, err
	}
	s := c.Scripts
	v := &visit{scripts: s, runner: &Runner{Config{Users: c.Users, Suffix: c.Suffix}}, ctx: ctx, realm: r, program: p, brief: true}
	v.record.Now = s.config.Now()
	if _, err := io.ReadFull(s.config.Rand, v.record.Seed[:]); err != nil {
		return nil, true, fmt.Errorf("generate the script's random seed: %w", err)
	}
	copy(v.once.Journey[:], v.record.Seed[:])
	world := script.World{Realm: string(r), Script: id, Claims: &about, Cookie: s.config.Cookie}
	if strings.Contains(p.Text, "session") { // to find it takes time
		if world.Session, err = session(ctx); err != nil {
			return nil, true, err
		}
	}
	result, err := v.run(&world, reader{v})
	return result.Claims, true, err
}

// reader is the Host of a script that changes nothing: it runs whenever an application asks.
type reader struct{ *visit }

const reads = "a claims script cannot change users or send emails"

// Change refuses to change a user.
func (reader) Change(string, map[string][]string) (*script.Identity, error) {
	return nil, refused(reads)
}

// Mail refuses to send one.
func (reader) Mail(script.Mail) error { return refused(reads) }
