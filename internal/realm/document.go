package realm

import (
	"encoding/json"
	"errors"
	"fmt"
)

// DocumentKind is what a Document configures.
type DocumentKind string

// Kinds of documents. The body of each is the JSON that AM's configuration API
// sends and takes for it, without _id and _rev.
const (
	KindRealm    DocumentKind = "realm"    // a realm exists; ID is its name; kept under Root
	KindSettings DocumentKind = "settings" // package settings says what is in them
	KindGlobal   DocumentKind = "global"   // settings of the whole deployment, kept under Root
	KindTree     DocumentKind = "tree"     // ID is the tree's name
	KindNode     DocumentKind = "node"     // ID is the node's UUID; the body keeps _type
	KindScript   DocumentKind = "script"   // ID is the script's UUID

	KindEmailTemplate DocumentKind = "emailTemplate" // ID is the template's name
	KindWebhook       DocumentKind = "webhook"       // ID is the webhook's name
	KindClient        DocumentKind = "client"        // ID is what an application calls itself, see Client

	KindIdentityProvider DocumentKind = "identityProvider" // ID is the provider's name; the body keeps _type
)

// Unset stands in a document where it names no script or tree, as in AM.
const Unset = "[Empty]"

// OwnKinds are the kinds of documents that configure a realm and are kept in it.
func OwnKinds() []DocumentKind {
	return []DocumentKind{KindTree, KindNode, KindScript, KindWebhook, KindEmailTemplate, KindClient, KindIdentityProvider, KindSettings}
}

// Kinds of documents that the cluster keeps for itself, under Root but for
// KindVersion. They configure nothing: no API shows or takes them. What the first
// two hold is said in package runs, what the third holds in package catalog.
const (
	KindRun      DocumentKind = "run"      // which process uses a data folder; ID is the folder's
	KindFounding DocumentKind = "founding" // with whom a journey was begun anew; ID is the journey's
	// KindVersion is a version of a realm's tree that journeys began on, current
	// or replaced; ID is the version.
	KindVersion DocumentKind = "version"
	KindKeys    DocumentKind = "keys" // the generations of keys for a purpose, which is its ID; see package clientside
)

// IDs of the settings documents.
const (
	DocumentAuthentication = "authentication"
	DocumentSession        = "session"
	// DocumentProperties is AM's Session Property Whitelist service.
	DocumentProperties = "amSessionPropertyWhitelist"
	DocumentValidation = "validation"
	// DocumentProvider is AM's OAuth2 Provider service. A realm without this document has none.
	DocumentProvider = "oauth-oidc"
	// DocumentSojourn has what AM has no setting for.
	DocumentSojourn  = "sojourn"
	DocumentPlatform = "platform"
	DocumentREST     = "rest"
	// The properties of AM's server-default.
	DocumentServerSession  = "server-session"
	DocumentServerSecurity = "server-security"
	DocumentServerAdvanced = "server-advanced"
)

// MaxDocument bounds a document's body, in bytes.
const MaxDocument = 1 << 20

// Document is one piece of a realm's configuration, as it is stored.
type Document struct {
	Kind  DocumentKind
	Realm Name
	ID    string
	// Rev changes with every write; a decimal number, as AM shows it.
	Rev  string
	Body json.RawMessage
}

// Write is one of several writes that are made together: a document is stored as a
// whole, whatever its Rev says, or with Delete it is removed if it is there.
type Write struct {
	Document

	Delete bool
}

// Getter returns a document, ErrNoDocument when there is none.
type Getter func(kind DocumentKind, r Name, id string) (Document, error)

// What a document store reports beside its answers.
var (
	ErrNoDocument = errors.New("no such document")
	// ErrConflict says that a precondition on the revision did not hold.
	ErrConflict = errors.New("the document was changed concurrently")
)

// Precondition of a write: the zero value asks for none.
type Precondition struct {
	// IfMatch wants the stored revision to be this one; "*" any.
	IfMatch string
	// IfNoneMatch wants no document to be there.
	IfNoneMatch bool
}

// SettingError says that a settings document holds what it cannot hold.
type SettingError struct {
	// Document is the document's ID; Attribute is the dotted path in it
	// ("dynamic.maxIdleTime"), empty when it is not JSON.
	Document, Attribute string
	Detail              string
}

func (e *SettingError) Error() string {
	if e.Attribute == "" {
		return fmt.Sprintf("settings %s: %s", e.Document, e.Detail)
	}
	return fmt.Sprintf("settings %s: %s: %s", e.Document, e.Attribute, e.Detail)
}
