package realm

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
)

// DocumentKind identifies what a Document configures.
type DocumentKind string

// Kinds of configuration documents. A document's body is the JSON that AM's configuration API uses
// for that kind, without _id and _rev.
const (
	KindRealm    DocumentKind = "realm"    // declares a realm; ID is the realm's name; stored under Root
	KindSettings DocumentKind = "settings" // a realm's settings, as defined in package settings
	KindGlobal   DocumentKind = "global"   // settings for all realms; stored under Root
	KindTree     DocumentKind = "tree"     // ID is the tree's name
	KindNode     DocumentKind = "node"     // ID is the node's UUID; the body keeps _type
	KindScript   DocumentKind = "script"   // ID is the script's UUID

	KindEmailTemplate DocumentKind = "emailTemplate" // ID is the template's name
	KindWebhook       DocumentKind = "webhook"       // ID is the webhook's name
	KindMailServer    DocumentKind = "mailServer"    // the SMTP server of all realms; ID is DocumentDefault; stored under Root
	KindPublicURL     DocumentKind = "publicUrl"     // see PublicURL; ID is DocumentDefault; stored under Root
	KindLDAPDirectory DocumentKind = "ldapDirectory" // holds the realm's users; ID is DocumentDefault
	KindClient        DocumentKind = "client"        // ID is the OAuth client_id; see Client

	KindIdentityProvider DocumentKind = "identityProvider" // ID is the identity provider's name; the body keeps _type

	KindForwardAuthApp DocumentKind = "forwardAuthApp" // see ForwardAuthApp

	KindAuthModule DocumentKind = "authModule" // an authentication module; ID is the instance's name; the body keeps _type
	KindAuthChain  DocumentKind = "authChain"  // an authentication chain; ID is its name

	KindResourceType DocumentKind = "resourceType" // ID is the resource type's UUID
	KindPolicySet    DocumentKind = "policySet"    // ID is the policy set's name
	KindPolicy       DocumentKind = "policy"       // an authorization policy; ID is its name
	KindAgent        DocumentKind = "agent"        // an agent's profile; ID is its name; the body keeps _type

	KindGroup DocumentKind = "group" // ID is the GroupKey of the group's name; package groups defines the body
)

// KindRegistration documents each store a Registration under its client ID. They are a realm's data
// and not its configuration, so they are neither exported nor loaded from files.
const KindRegistration DocumentKind = "registration"

// Unset is AM's marker value for "no script" or "no journey" in a document.
const Unset = "[Empty]"

// Kinds of documents that hold internal cluster state. No API returns or accepts them. All except
// KindVersion, KindRealmKeys and KindChange are stored under Root. Package incarnation defines the bodies of
// KindIncarnation and KindBootstrap, and package catalog the body of KindVersion.
const (
	KindIncarnation DocumentKind = "run"      // which process uses a data directory; ID is the directory's ID
	KindBootstrap   DocumentKind = "founding" // the new replica set of a login whose original replicas are all gone; ID is the journey ID
	// KindVersion documents each store one version of a journey definition, so that a login can
	// finish on the version it started with even after the journey is edited. The document's ID is
	// the version.
	KindVersion DocumentKind = "version"
	KindKeys    DocumentKind = "keys" // the key generations for one purpose; ID is the purpose; see package clientside
	// KindRealmKeys documents each hold a sub-realm's own keys for one purpose, which is their ID.
	KindRealmKeys DocumentKind = "realm-keys"
	// KindChange documents hold the history of configuration changes. Package changelog defines
	// their IDs and bodies.
	KindChange DocumentKind = "change"
	KindBackup DocumentKind = "backup" // when the latest backup was made
	// KindMigration documents each record that the one-time task with their ID has finished.
	KindMigration DocumentKind = "migration"
	// KindACME documents each hold the HTTPS certificate of the domain that is their ID. See package autotls.
	KindACME DocumentKind = "acme"
)

// IDs of the settings documents.
const (
	DocumentAuthentication = "authentication"
	DocumentSession        = "session"
	// DocumentProperties is the ID of the settings document that lists the session properties which
	// API callers may read and write (AM's Session Property Whitelist service).
	DocumentProperties = "amSessionPropertyWhitelist"
	DocumentValidation = "validation"
	// DocumentProvider is the ID of the document with a realm's OAuth and OpenID provider settings
	// (AM's OAuth2 Provider service). A realm without this document issues no tokens.
	DocumentProvider = "oauth-oidc"
	// DocumentSojourn holds the settings that exist only in Sojourn and not in AM.
	DocumentSojourn  = "sojourn"
	DocumentPlatform = "platform"
	DocumentREST     = "rest"
	// DocumentServerSession and the next two constants are the IDs of the documents with
	// server-wide settings, which AM's REST API serves under servers/server-default.
	DocumentServerSession  = "server-session"
	DocumentServerSecurity = "server-security"
	DocumentServerAdvanced = "server-advanced"
)

// DocumentDefault is the ID of a document that is the only one of its kind in a realm.
const DocumentDefault = "default"

// MaxDocumentBytes limits the size of a document's body.
const MaxDocumentBytes = 1 << 20

// Document is one stored item of a realm's configuration, such as a journey, script or OAuth
// client.
type Document struct {
	Kind  DocumentKind
	Realm Name
	ID    string
	// Rev is the document's revision, a decimal number as in AM. It changes with every write.
	Rev  string
	Body json.RawMessage
}

// DocumentWrite is one operation in a batch of writes. It replaces the whole document regardless of
// Rev or, if Delete is set, removes the document if it exists.
type DocumentWrite struct {
	Document

	Delete bool
}

// ConditionalWrite is the write of one document in a transaction, which fails if the document does not
// meet the precondition.
type ConditionalWrite struct {
	DocumentWrite

	Precondition Precondition
	// MustExist makes the transaction fail with ErrNoDocument if the document is missing.
	MustExist bool
	// CheckOnly leaves the document as it is.
	CheckOnly bool
}

// DocumentGetter returns a stored document, or ErrNoDocument if it does not exist.
type DocumentGetter func(kind DocumentKind, realmName Name, id string) (Document, error)

// Errors that a document store returns.
var (
	ErrNoDocument = errors.New("no such document")
	// ErrConflict is returned when a conditional write of a document fails, because the stored
	// revision is not the expected one or a document to be created already exists.
	ErrConflict = errors.New("the document was changed concurrently")
)

// Precondition makes a document write conditional, for optimistic locking. The zero value writes
// unconditionally.
type Precondition struct {
	// IfMatch makes a write succeed only if the stored document has this revision, like the HTTP
	// header If-Match. "*" matches any revision.
	IfMatch string
	// IfNoneMatch requires that the document does not exist yet.
	IfNoneMatch bool
}

// SettingError reports an invalid value in a configuration document.
type SettingError struct {
	// Document is the ID of the document that failed validation. Attribute is the dotted path of
	// the invalid value, such as "dynamic.maxIdleTime", or empty if the whole document is invalid.
	Document, Attribute string
	Detail              string
}

func (e *SettingError) Error() string {
	if e.Document == "" {
		return e.Attribute + ": " + cmp.Or(e.Detail, "missing or invalid")
	}
	if e.Attribute == "" {
		return fmt.Sprintf("settings %s: %s", e.Document, e.Detail)
	}
	return fmt.Sprintf("settings %s: %s: %s", e.Document, e.Attribute, e.Detail)
}
