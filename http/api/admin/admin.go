package admin

import (
	"context"
	"errors"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Documents is the configuration of realms. realm.ErrNoDocument is certain
// absence, realm.ErrConflict a precondition that did not hold.
type Documents interface {
	// Writable is nil when documents of a kind can be written here, else an
	// *api.ConflictError.
	Writable(kind realm.DocumentKind) error
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	// Documents returns all of a kind, in order of their ids.
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
	// PutDocument stores d under a new revision, which the result carries, and
	// tells whether it was new.
	PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error)
	// WriteDocuments makes writes in one step, if it can, and tells which documents
	// were there.
	WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) (existed []bool, err error)
	// DeleteDocument removes a document and returns what it was.
	DeleteDocument(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (realm.Document, error)
}

// Users are those of a realm, who go with it: see package users.
type Users interface {
	Identities(ctx context.Context, r realm.Name, after string, limit int) ([]identity.Identity, error)
	DeleteIdentity(ctx context.Context, r realm.Name, name string) error
	Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	// ReturnIdentity stores a user as a backup has one, in the place of any other of that name.
	ReturnIdentity(ctx context.Context, who identity.Identity) error
}

// Sessions are those of a realm, which end with it.
type Sessions interface {
	ListByRealm(ctx context.Context, r realm.Name, after session.ID, limit int) ([]session.Session, error)
	// Expel ends every session of users who may not log in any more.
	EndForDeletedAccounts(ctx context.Context, why session.Cause, r realm.Name, usernames ...string) error
	// EndAllOf ends all of a user but one session. Who logs in afterwards stays.
	EndAllForUser(ctx context.Context, why session.Cause, r realm.Name, username string, but session.ID) error
}

// Config is what the configuration's own API needs. Every field but Mixed is required.
type Config struct {
	Documents Documents
	Users     Users
	Sessions  Sessions
	Archive   Archive
	// Process is that of api.Config: the weakest layer of all settings.
	Process realm.Deployment
	// NodeTypes are those that trees may use.
	NodeTypes *node.Registry
	// ReturnTo is where identity providers send people back to, unless they are set up with another address.
	ReturnTo string
	// CheckWebhook says why this member would not call a webhook. The client is
	// told the error's text.
	CheckWebhook func(realm.Webhook) error
	// JudgeScript says what keeps a script from running, JudgeDraft the same of one that is not stored and may
	// not say of which generation it is.
	JudgeScript, JudgeDraft ScriptJudge
	// Mixed reports whether the cluster has members of release 0.3.0. Nil means never.
	Mixed func() bool
}

// ScriptJudge says what is wrong with a script, which may load those beside it.
type ScriptJudge func(ctx context.Context, s tree.Script, beside []tree.Script) ([]*script.Error, error)

// trees is where AM keeps trees and their nodes.
const trees = "authentication/authenticationtrees/"

// Mount serves realm-config, scripts and what global-config has of realms, all of
// it for administrators alone.
func (c Config) Mount() (api.Table, error) {
	if c.Documents == nil || c.Users == nil || c.Sessions == nil || c.Archive == nil || c.NodeTypes == nil || c.CheckWebhook == nil || c.JudgeScript == nil || c.JudgeDraft == nil {
		return api.Table{}, errors.New("admin: every field is required")
	}
	nodes := c.nodes()
	own := append(c.trees().operations(trees+"trees"),
		api.Operation{Method: "POST", Path: trees + "nodes", Action: "getAllTypes", Run: c.nodeTypes},
		api.Operation{Method: "POST", Path: trees + "nodes", Action: "nextdescendents", Run: c.allNodes},
		api.Operation{Method: "GET", Path: trees + "nodes/{type}", Run: c.nodesOfType},
		api.Operation{Method: "POST", Path: trees + "nodes/{type}", Action: "create", Run: nodes.create},
		api.Operation{Method: "PUT", Path: "sojourn/journeys/{name}", Run: c.putJourney},
	)
	for _, path := range []string{trees + "nodes/{type}/{id}", trees + "nodes/{type}/{version}/{id}"} {
		own = append(own,
			api.Operation{Method: "GET", Path: path, Run: c.readNode},
			api.Operation{Method: "PUT", Path: path, Run: c.putNode},
			api.Operation{Method: "DELETE", Path: path, Run: c.deleteNode})
	}
	for action, run := range map[string]func(*api.Request) error{
		"schema": c.nodeSchema, "template": c.nodeTemplate, "getType": c.nodeType,
		"listOutcomes": c.nodeOutcomes, "versionInfo": c.nodeVersions, "nextdescendents": c.nodesOfType,
	} {
		own = append(own,
			api.Operation{Method: "POST", Path: trees + "nodes/{type}", Action: action, Run: run},
			api.Operation{Method: "POST", Path: trees + "nodes/{type}/{version}", Action: action, Run: run})
	}
	own = append(own, c.emailTemplates().operations("emailTemplates")...)
	own = append(own, c.webhooks().operations("webhooks")...)
	own = append(own, c.clients()...)
	own = append(own, c.providers()...)
	own = append(own, c.settings(false)...)
	global := append(c.realms(), c.settings(true)...)
	return api.Table{
		Endpoints: []api.Endpoint{
			{Name: "realm-config", Versions: []string{"1.0", "2.0", "3.0"}, Large: true, Operations: own},
			{Name: "scripts", Versions: []string{"1.1", "2.0"}, Large: true, Operations: c.scripts()},
			{Name: "global-config", Versions: []string{"1.0", "2.0"}, Large: true, Scope: api.AllRealms, Operations: global},
		},
		Explain: api.ExplainStored,
	}, nil
}
