package admin

import (
	"context"
	"errors"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/journeyhistory"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Documents stores the configuration of realms. The error realm.ErrNoDocument means that a document
// definitely does not exist, and realm.ErrConflict that a precondition failed.
type Documents interface {
	// Writable returns an *api.ConflictError if documents of this kind cannot be changed through
	// the API, for example because they are loaded from files.
	Writable(kind realm.DocumentKind) error
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	// Documents returns all documents of one kind in a realm, sorted by ID.
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
	// PutDocument stores d and returns it with its new revision. The boolean reports whether the
	// document was created.
	PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error)
	// PutDocumentWith is like PutDocument, and applies other writes in the same transaction.
	PutDocumentWith(ctx context.Context, d realm.Document, p realm.Precondition, others []realm.DocumentWrite) (realm.Document, bool, error)
	// WriteDocuments applies a batch of writes, atomically if possible, and reports for each write
	// whether the document already existed.
	WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) (existed []bool, err error)
	// PublishJourney writes a whole journey if its precondition holds, and records the new version.
	PublishJourney(ctx context.Context, p journeyhistory.Publication) (journeyhistory.Result, error)
	// DeleteDocument deletes a document and returns its last version.
	DeleteDocument(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (realm.Document, error)
}

// Users is the part of the user store that restoring a realm needs. Package users has the endpoints
// for managing users.
type Users interface {
	Identities(ctx context.Context, r realm.Name, after string, limit int) ([]identity.Identity, error)
	Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	// SearchIdentity returns the only user whose attribute has the value.
	SearchIdentity(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error)
	// Commit creates, replaces or deletes a user exactly as given: see account.Store.
	Commit(ctx context.Context, w account.Write) (identity.Identity, error)
}

// Realms deletes realms.
type Realms interface {
	// Delete closes the realm that d declares, unless it has changed, and waits until a job has deleted
	// it with all its contents. If ctx is about to end first, it returns ErrStillDeleting.
	Delete(ctx context.Context, d realm.Document) error
}

// ErrStillDeleting means that the deletion of a realm has started, and continues after the request.
var ErrStillDeleting = errors.New("the realm is still being deleted")

// Config holds the dependencies of the configuration endpoints. All fields but DefaultJourney and
// InitialKeys are required.
type Config struct {
	Documents Documents
	Users     Users
	Realms    Realms
	Archive   Archive
	Logouts   Logouts
	Jobs      Jobs
	Clients   ClientStatuses
	Changes   Changes
	// DefaultJourney returns the documents of the built-in journey Login, for a new realm.
	DefaultJourney func(realm.Name) ([]realm.Document, error)
	// InitialKeys returns the writes that give a new realm signing keys of its own.
	InitialKeys func(realm.Name) []realm.DocumentWrite
	// Attachments stores the drafts and tests of journeys.
	Attachments Attachments
	// ProcessSettings are the global settings from this process's configuration file. Stored
	// settings override them.
	ProcessSettings realm.Deployment
	// NodeTypes is the registry of the node types that journeys can use.
	NodeTypes *node.Registry
	// DefaultRedirectURI is the OAuth redirect URI for external identity providers that do not
	// configure one.
	DefaultRedirectURI string
	// CheckProvider reads an identity provider's discovery document. invalid is true if the error
	// proves the provider's settings wrong. The client receives the error's message.
	CheckProvider func(context.Context, *realm.IdentityProvider) (invalid bool, err error)
	// ProviderTrials runs test logins at identity providers.
	ProviderTrials ProviderTrials
	Emails         Emails
	// CheckWebhook returns an error if this member would refuse to call a webhook. The client
	// receives the error's message.
	CheckWebhook func(realm.Webhook) error
	// CheckScript validates a script that is about to be stored. CheckDraft validates a script that
	// a client submits without storing it. Such a draft may omit evaluatorVersion, the field that
	// selects the version of the script engine.
	CheckScript, CheckDraft ScriptValidator
}

// ScriptValidator returns the errors that would prevent a script from running. The script may load
// any of the given libraries.
type ScriptValidator func(ctx context.Context, s tree.Script, libraries []tree.Script) ([]*script.Error, error)

// treesPath is the URL path under which PingAM serves journeys and their nodes.
const treesPath = "authentication/authenticationtrees/"

// Mount implements api.Module. It returns the realm-config and scripts endpoints, and the realm and
// settings operations of global-config. All operations except listing realms require an
// administrator.
func (c Config) Mount() (api.RouteTable, error) {
	if c.Documents == nil || c.Attachments == nil || c.Users == nil || c.Realms == nil || c.Archive == nil || c.Logouts == nil || c.Jobs == nil || c.Changes == nil || c.Clients == nil || c.NodeTypes == nil || c.CheckWebhook == nil || c.CheckScript == nil || c.CheckDraft == nil {
		return api.RouteTable{}, errors.New("admin: every field is required")
	}
	nodes := c.nodeHandler()
	realmOps := append(c.treeHandler().operations(treesPath+"trees"),
		api.Operation{Method: "POST", Path: treesPath + "nodes", Action: "getAllTypes", Run: c.listNodeTypes},
		api.Operation{Method: "POST", Path: treesPath + "nodes", Action: "nextdescendents", Run: c.listAllNodes},
		api.Operation{Method: "GET", Path: treesPath + "nodes/{type}", Run: c.listNodesOfType},
		api.Operation{Method: "POST", Path: treesPath + "nodes/{type}", Action: "create", Run: nodes.create},
		api.Operation{Method: "GET", Path: "sojourn/changes", Run: c.listChanges},
	)
	for _, path := range []string{treesPath + "nodes/{type}/{id}", treesPath + "nodes/{type}/{version}/{id}"} {
		realmOps = append(realmOps,
			api.Operation{Method: "GET", Path: path, Run: c.getNode},
			api.Operation{Method: "PUT", Path: path, Run: c.putNode},
			api.Operation{Method: "DELETE", Path: path, Run: c.deleteNode})
	}
	for action, run := range map[string]func(*api.Request) error{
		"schema": c.getNodeSchema, "template": c.getNodeTemplate, "getType": c.getNodeType,
		"listOutcomes": c.listNodeOutcomes, "versionInfo": c.listNodeVersions, "nextdescendents": c.listNodesOfType,
	} {
		realmOps = append(realmOps,
			api.Operation{Method: "POST", Path: treesPath + "nodes/{type}", Action: action, Run: run},
			api.Operation{Method: "POST", Path: treesPath + "nodes/{type}/{version}", Action: action, Run: run})
	}
	realmOps = append(realmOps, c.journeyOperations()...)
	realmOps = append(realmOps, c.attachmentOperations()...)
	realmOps = append(realmOps, c.emailTemplateHandler().operations("emailTemplates")...)
	realmOps = append(realmOps, c.emailOperations()...)
	realmOps = append(realmOps, c.webhookHandler().operations("webhooks")...)
	realmOps = append(realmOps, c.clientOperations()...)
	realmOps = append(realmOps, c.logoutOperations()...)
	realmOps = append(realmOps, c.jobOperations()...)
	realmOps = append(realmOps, c.registrationOperations()...)
	realmOps = append(realmOps, c.providerOperations()...)
	realmOps = append(realmOps, c.settingsOperations(false)...)
	globalOps := append(c.realmOperations(), c.settingsOperations(true)...)
	return api.RouteTable{
		Endpoints: []api.Endpoint{
			{Name: "realm-config", Versions: []string{"1.0", "2.0", "3.0"}, LargeBody: true, Operations: realmOps},
			{Name: "scripts", Versions: []string{"1.1", "2.0"}, LargeBody: true, Operations: c.scriptOperations()},
			{Name: "global-config", Versions: []string{"1.0", "2.0"}, LargeBody: true, Scope: api.AllRealms, Operations: globalOps},
		},
		MapError: api.MapStoreError,
	}, nil
}
