package load

import (
	"cmp"
	"context"
	"crypto/pbkdf2"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// onePageJourney names the test journey that asks for the name and password on a single page.
const onePageJourney = "chaos"

// journeysExport holds the test journeys and their nodes, in the format of PingAM's REST API.
//
//go:embed journeys.json
var journeysExport []byte

// createTestData stores the test journeys, realm settings and users. The users get the cheapest
// importable password hash, so that hashing does not dominate the load.
func (l *Load) createTestData(ctx context.Context, c *client.Client) error {
	var export struct {
		Trees []json.RawMessage `json:"trees"`
		Nodes []struct {
			ID   string          `json:"id"`
			Kind string          `json:"kind"`
			Node json.RawMessage `json:"node"`
		} `json:"nodes"`
	}
	if err := json.Unmarshal(journeysExport, &export); err != nil {
		return fmt.Errorf("chaos: decode test journeys: %w", err)
	}
	for _, n := range export.Nodes {
		if _, err := c.PutNode(ctx, l.cfg.Realm, n.Kind, n.ID, n.Node); err != nil {
			return fmt.Errorf("chaos: store a node of the test journeys: %w", err)
		}
	}
	for _, tree := range export.Trees {
		var named struct {
			ID string `json:"_id"`
		}
		if err := json.Unmarshal(tree, &named); err != nil {
			return fmt.Errorf("chaos: decode test journeys: %w", err)
		}
		if _, err := c.PutTree(ctx, l.cfg.Realm, named.ID, tree); err != nil {
			return fmt.Errorf("chaos: store a journey: %w", err)
		}
	}
	if err := l.createChain(ctx, c); err != nil {
		return err
	}
	settings := `{"accountlockout":{"loginFailureLockoutMode":false}` // account lockout would serialize each user's logins
	if l.cfg.JourneyStore != "" || l.cfg.ClientSideSessions {
		settings += fmt.Sprintf(`,"trees":{"authenticationSessionsStateManagement":%q},"general":{"statelessSessionsEnabled":%t}`,
			cmp.Or(l.cfg.JourneyStore, "In-Memory"), l.cfg.ClientSideSessions)
	}
	if err := c.PutSettings(ctx, l.cfg.Realm, "authentication", []byte(settings+"}")); err != nil {
		return fmt.Errorf("chaos: disable account lockout and configure the stores: %w", err)
	}
	hash, err := l.cheapHash()
	if err != nil {
		return fmt.Errorf("chaos: %w", err)
	}
	l.passwordHash = wire.Password(hash)
	var lines strings.Builder
	for i := range l.cfg.Users {
		line, err := wire.User{Name: username(i), Hash: l.passwordHash}.MarshalJSON()
		if err != nil {
			return fmt.Errorf("chaos: %w", err)
		}
		lines.Write(line)
		lines.WriteByte('\n')
	}
	report, err := c.ImportUsers(ctx, l.cfg.Realm, strings.NewReader(lines.String()), true, nil)
	if err != nil {
		return fmt.Errorf("chaos: import users: %w", err)
	}
	if got := report.Created + report.Replaced; got != l.cfg.Users {
		return fmt.Errorf("chaos: only %d of %d users were imported", got, l.cfg.Users)
	}
	return nil
}

// cheapHash returns a one-round PBKDF2 hash of the test users' password, in passlib's format.
func (l *Load) cheapHash() (string, error) {
	salt := []byte("one salt for all")
	key, err := pbkdf2.Key(sha256.New, string(l.password), salt, 1, sha256.Size)
	if err != nil {
		return "", err
	}
	encode := func(b []byte) string { return strings.ReplaceAll(base64.RawStdEncoding.EncodeToString(b), "+", ".") }
	return fmt.Sprintf("$pbkdf2-sha256$1$%s$%s", encode(salt), encode(key)), nil
}

func username(i int) string { return fmt.Sprint("chaos", i) }
