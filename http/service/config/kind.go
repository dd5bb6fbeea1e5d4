package config

import (
	"encoding/json"
	"log/slog"
	"slices"
	"time"

	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// Kind declares one kind of configuration document. Its functions may be nil. All but Prepare get stored
// documents, which an earlier release may have written, so they must tolerate invalid ones.
type Kind struct {
	Name realm.DocumentKind
	// Noun names one document in messages.
	Noun string
	// Shared is true if the documents concern all realms, and are stored in the top-level realm.
	Shared bool
	// InFiles is true if a realms directory defines the documents, which makes them read-only in the API.
	InFiles bool
	// GrantsLogin is true if a document decides who logs in, or sees login codes and links.
	GrantsLogin bool

	// Prepare validates a document as a client or a file supplies it, and returns the body to store.
	Prepare func(Draft) (json.RawMessage, error)
	// Keys returns the names by which other documents refer to d. Each is unique in its realm, and cannot be
	// removed while a document refers to it.
	Keys func(d realm.Document) []Key
	// References returns the keys of the documents that d needs.
	References func(d realm.Document) []Key
	// Groups returns the lists of groups in d, which follow the rename of a group.
	Groups func(d realm.Document) []GroupList

	// DisplayName returns the name that a document has in addition to its ID.
	DisplayName func(body []byte) string
	// Secrets returns the attributes that can hold a secret, apart from those that changelog.Compare recognizes
	// by their names.
	Secrets func(body []byte, types *node.Registry) []string
	// Readable returns the body as the change history shows it.
	Readable func(body []byte) json.RawMessage
	// EqualExceptSecret reports whether two bodies differ only in a secret that files need not contain. Such a
	// change is allowed even if the document is loaded from a file.
	EqualExceptSecret func(a, b json.RawMessage) bool
}

// Key is a name by which documents refer to one document of their realm.
type Key struct {
	// Field says what kind of name it is, such as "library name".
	Field string
	Value string
}

// Draft is the input of Kind.Prepare.
type Draft struct {
	realm.Document

	// Stored is the body that the draft replaces, or nil. It supplies the secrets that the draft omits.
	Stored    json.RawMessage
	Now       time.Time
	NodeTypes *node.Registry
	Log       *slog.Logger
}

// Kinds returns all kinds of configuration.
func Kinds() []Kind {
	return []Kind{
		{Name: realm.KindRealm, Noun: "realm", Shared: true, InFiles: true},
		{Name: realm.KindGlobal, Noun: "global settings", Shared: true, InFiles: true, References: settingsReferences, Groups: settingsGroups},
		{Name: realm.KindSettings, Noun: "settings", InFiles: true, References: settingsReferences, Groups: settingsGroups},
		{Name: realm.KindTree, Noun: "journey", InFiles: true, GrantsLogin: true},
		{
			Name: realm.KindNode, Noun: "node", InFiles: true, GrantsLogin: true,
			Prepare: prepareNode, References: nodeReferences, DisplayName: readNodeType, Secrets: listNodeSecrets,
		},
		{
			Name: realm.KindScript, Noun: "script", InFiles: true, GrantsLogin: true,
			Keys: scriptKeys, References: scriptReferences, DisplayName: readName, Readable: withPlainSource,
		},
		{Name: realm.KindEmailTemplate, Noun: "email template", InFiles: true, GrantsLogin: true, Prepare: prepareEmailTemplate},
		{
			Name: realm.KindWebhook, Noun: "webhook", GrantsLogin: true,
			Prepare: prepareWebhook, Secrets: fixedSecrets("url", "headers", "body"), Readable: withHost,
		},
		{
			Name: realm.KindClient, Noun: "client", InFiles: true, GrantsLogin: true,
			Prepare: prepareClient, References: clientReferences, Groups: clientGroups, EqualExceptSecret: settings.EqualExceptSecret,
			Secrets: fixedSecrets("advancedOAuth2ClientConfig.customProperties", "signEncOAuth2ClientConfig.jwkSet"),
		},
		{
			Name: realm.KindIdentityProvider, Noun: "identity provider", InFiles: true, GrantsLogin: true,
			Prepare: prepareProvider, References: providerReferences, Groups: providerGroups,
		},
		{Name: realm.KindGroup, Noun: "group", DisplayName: readName},
	}
}

// KindOf returns the declaration of a kind, or the zero Kind if its documents are not configuration.
func KindOf(name realm.DocumentKind) Kind {
	kinds := Kinds()
	if i := slices.IndexFunc(kinds, func(k Kind) bool { return k.Name == name }); i >= 0 {
		return kinds[i]
	}
	return Kind{}
}

// RealmKinds returns the kinds of configuration that each realm has for itself.
func RealmKinds() (names []realm.DocumentKind) {
	for _, k := range Kinds() {
		if !k.Shared {
			names = append(names, k.Name)
		}
	}
	return names
}

// realmOf returns the realm that stores the documents of this kind which apply to the realm r.
func (k Kind) realmOf(r realm.Name) realm.Name {
	if k.Shared {
		return realm.Root
	}
	return r
}
