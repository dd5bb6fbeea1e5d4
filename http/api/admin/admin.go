package admin

import (
	"context"
	"errors"
	"net/http"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/cts/record"
	"sojourn/http/api"
	"sojourn/http/journeytest"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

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

// Config holds the dependencies of the configuration endpoints. All fields but DefaultJourney,
// InitialKeys, InvalidFiles and Sandbox are required.
type Config struct {
	Service *config.Service
	Users   Users
	Realms  Realms
	Archive Archive
	Logouts Logouts
	Jobs    Jobs
	Clients ClientStatuses
	Changes Changes
	SignIn  SignInEnvironment
	// DefaultJourney returns the documents of the built-in journey Login, for a new realm.
	DefaultJourney func(realm.Name) ([]realm.Document, error)
	// InitialKeys returns the writes that give a new realm signing keys of its own.
	InitialKeys func(realm.Name) []realm.DocumentWrite
	// Attachments stores the drafts and tests of journeys.
	Attachments Attachments
	// NodeTypes is the registry of the node types that journeys can use.
	NodeTypes *node.Registry
	// DefaultRedirectURI returns the OAuth redirect URI for external identity providers that do not
	// configure one.
	DefaultRedirectURI func() string
	Directories        Directories
	ProbeURL           URLProber
	// CheckProvider reads an identity provider's discovery document. invalid is true if the error
	// proves the provider's settings wrong. The client receives the error's message.
	CheckProvider func(context.Context, *realm.IdentityProvider) (invalid bool, err error)
	// CallWebhook makes one attempt to call a stored webhook. The client receives the error's message.
	CallWebhook func(ctx context.Context, r realm.Name, name string, values map[string]string) error
	// ProviderTrials runs test logins at identity providers.
	ProviderTrials ProviderTrials
	Emails         Emails
	// CheckScript validates a script that is about to be stored. CheckDraft validates a script that
	// a client submits without storing it. Such a draft may omit evaluatorVersion, the field that
	// selects the version of the script engine.
	CheckScript, CheckDraft ScriptValidator

	// InvalidFiles, if set, returns the number of errors in this member's realms directory.
	InvalidFiles func() int
	// Sandbox, if set, tries default logins for a dry run.
	Sandbox *journeytest.Runner

	// documents is Service or, within apply, the transaction.
	documents config.Reader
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
	if c.Service == nil || c.Attachments == nil || c.Users == nil || c.Realms == nil || c.Archive == nil || c.Logouts == nil || c.Jobs == nil || c.Changes == nil || c.SignIn == nil || c.Clients == nil || c.NodeTypes == nil || c.CheckScript == nil || c.CheckDraft == nil {
		return api.RouteTable{}, errors.New("admin: every field is required")
	}
	c.documents = c.Service
	nodes := c.nodeHandler()
	realmOps := append(c.treeHandler().operations(treesPath+"trees"),
		api.Operation{Method: "POST", Path: treesPath + "nodes", Action: "getAllTypes", Run: c.listNodeTypes},
		api.Operation{Method: "POST", Path: treesPath + "nodes", Action: "nextdescendents", Run: c.listAllNodes},
		api.Operation{Method: "GET", Path: treesPath + "nodes/{type}", Run: c.listNodesOfType},
		api.Operation{Method: "POST", Path: treesPath + "nodes/{type}", Action: "create", Run: nodes.create},
		api.Operation{Method: "GET", Path: "sojourn/changes", Run: c.listChanges},
		api.Operation{Method: "POST", Path: "publicUrls/{id}", Action: "test", Access: api.TopLevel, Run: c.testPublicURL},
		api.Operation{Method: "POST", Path: "ldapDirectories/{id}", Action: "test", Access: api.TopLevel, Run: c.testDirectory},
	)
	for _, path := range []string{treesPath + "nodes/{type}/{id}", treesPath + "nodes/{type}/{version}/{id}"} {
		realmOps = append(realmOps,
			api.Operation{Method: "GET", Path: path, Run: c.getNode},
			api.Operation{Method: "PUT", Path: path, Run: nodes.put},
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
	realmOps = append(realmOps, c.chainOperations()...)
	realmOps = append(realmOps, c.attachmentOperations()...)
	realmOps = append(realmOps, c.resourceOperations()...)
	realmOps = append(realmOps, c.configurationOperations()...)
	realmOps = append(realmOps, c.emailOperations()...)
	realmOps = append(realmOps, c.webhookTestOperation())
	realmOps = append(realmOps, c.clientOperations()...)
	realmOps = append(realmOps, c.agentOperations()...)
	realmOps = append(realmOps, c.logoutOperations()...)
	realmOps = append(realmOps, c.jobOperations()...)
	realmOps = append(realmOps, c.registrationOperations()...)
	realmOps = append(realmOps, c.providerOperations()...)
	realmOps = append(realmOps, c.settingsOperations(false)...)
	globalOps := append(c.realmOperations(), c.settingsOperations(true)...)
	return api.RouteTable{
		Endpoints: append([]api.Endpoint{
			{Name: "realm-config", Versions: []string{"1.0", "2.0", "3.0"}, LargeBody: true, Operations: realmOps},
			{Name: "scripts", Versions: []string{"1.1", "2.0"}, LargeBody: true, Operations: c.scriptOperations()},
			{Name: "global-config", Versions: []string{"1.0", "2.0"}, LargeBody: true, Scope: api.AllRealms, Operations: globalOps},
		}, c.policyEndpoints()...),
		MapError: mapError,
	}, nil
}

// mapError converts the errors of the configuration service and the stores to HTTP errors.
func mapError(err error) (api.Error, bool) {
	if missing, ok := errors.AsType[*config.MissingError](err); ok {
		return api.Error{Status: http.StatusNotFound, Message: missing.Error()}, true
	}
	switch {
	case errors.Is(err, config.ErrTooLarge):
		return api.ErrTooLarge, true
	case errors.Is(err, record.ErrTooLarge):
		return api.BadRequest(err.Error()), true
	}
	return api.MapStoreError(err)
}
