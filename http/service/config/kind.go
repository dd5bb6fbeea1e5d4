package config

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"sojourn/actors/node"
	"sojourn/cluster/placement"
	"sojourn/cts/token"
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
	// InFiles is true if only a realms directory defines the documents, which makes them read-only in the API.
	InFiles bool
	// HasData is true if deleting a document also concerns users. Reconcile never lists one as left over.
	HasData bool
	// GrantsLogin is true if a document decides who logs in, or sees login codes and links.
	GrantsLogin bool
	// ResolvesPlaceholders is true if the users of a document replace placeholders such as "&{esv.host}" in it.
	ResolvesPlaceholders bool
	// NamesHosts is true if a realm's only document, realm.DocumentDefault, names a host that the server trusts. Only
	// administrators of the top-level realm may read or write it.
	NamesHosts bool
	// StaysInPlace is true if a document describes this installation, and would be wrong in another one. It is neither
	// exported, nor pruned, nor restored with a realm.
	StaysInPlace bool
	// Feature, if set, is what the cluster must support before it stores a document.
	Feature placement.Feature

	// Resource, if set, serves the documents as they are stored in the REST API. Otherwise PingAM's API has its
	// own routes for them.
	Resource Resource
	// Form is how files hold the documents.
	Form Form

	// Prepare validates a document as a client or a file supplies it, and returns the body to store.
	Prepare func(Draft) (json.RawMessage, error)
	// Check validates the writes of this kind against the other documents, as they are after the change.
	Check func(context.Context, *Tx, []Write) (Refusals, error)
	// Keys returns the names by which other documents refer to d. Each is unique in its realm, and cannot be
	// removed while a document refers to it.
	Keys func(d realm.Document) []Key
	// References returns the keys of the documents that d needs.
	References func(d realm.Document) []Key
	// Groups returns the lists of groups in d, which follow the rename of a group.
	Groups func(d realm.Document) []GroupList

	// Minimize returns d's body without what has no effect, such as default values. Two bodies mean the same if
	// they are equal after that. global holds the global settings.
	Minimize func(d realm.Document, global Bodies) json.RawMessage
	// Redact returns the body for an export, and names the secrets that it omits. If reveal is true, it retains
	// those that an administrator may read.
	Redact func(body []byte, types *node.Registry, reveal bool) (_ json.RawMessage, secrets []string)

	// DisplayName returns the name that a document has in addition to its ID.
	DisplayName func(body []byte) string
	// Secrets returns the attributes that the change history withholds, apart from those that changelog.Compare
	// recognizes by their names.
	Secrets func(body []byte, types *node.Registry) []string
	// Readable returns the body as the change history shows it.
	Readable func(body []byte) json.RawMessage
	// EqualExceptSecret reports whether two bodies differ only in a secret that files need not contain. Such a
	// change is allowed even if the document is loaded from a file.
	EqualExceptSecret func(a, b json.RawMessage) bool
}

// Resource is a collection in the REST API. Path is relative to realm-config.
type Resource struct{ Path, Title string }

// Key is a name by which documents refer to one document of their realm.
type Key struct {
	// Field says what kind of name it is, such as "library name".
	Field string
	Value string
}

// Bodies holds the documents of one kind and realm, by ID.
type Bodies = map[string]json.RawMessage

// Environment is what the rules need to know about the server. All fields are required.
type Environment struct {
	Kinds     Table
	NodeTypes *node.Registry
	// Process holds the settings from the server's configuration file.
	Process realm.Deployment
	// LookupPlaceholder returns the value of a placeholder. It can read only scripts.values and the variables that
	// are meant for placeholders.
	LookupPlaceholder func(name string) (string, bool)
	// CheckWebhook returns an error if the server would refuse to call a webhook, given the setting webhooks.httpHosts.
	CheckWebhook func(w realm.Webhook, httpHosts []string) error
	// Supports reports whether the cluster has enabled a feature.
	Supports func(placement.Feature) bool
	// PrepareJobs returns the follow-up work that is committed together with a change.
	PrepareJobs func([]Write) ([]token.Put, error)

	// isOffline is true if the server, with its configuration file and its stored secrets, is unknown.
	isOffline bool
}

// NewEnvironment returns that of a server which has no values for placeholders, and may call any webhook.
func NewEnvironment(process realm.Deployment) Environment {
	return Environment{
		Kinds: Kinds(), NodeTypes: builtinNodes(), Process: process,
		LookupPlaceholder: func(string) (string, bool) { return "", false },
		CheckWebhook:      func(realm.Webhook, []string) error { return nil },
		Supports:          func(placement.Feature) bool { return true },
		PrepareJobs:       func([]Write) ([]token.Put, error) { return nil, nil },
	}
}

// Draft is the input of Kind.Prepare.
type Draft struct {
	realm.Document
	*Environment

	// Stored is the body that the draft replaces, or nil. It supplies the secrets that the draft omits.
	Stored json.RawMessage
	Now    time.Time
	// Warn reports something that does not prevent the write.
	Warn func(text string)
}

// Table lists kinds, each after those that its documents can need.
type Table []Kind

// Kinds returns all kinds of configuration.
func Kinds() Table {
	return Table{
		{Name: realm.KindRealm, Noun: "realm", Shared: true, InFiles: true, HasData: true, Prepare: prepareRealm, Check: checkRealms, Minimize: minimizeRealm},
		{
			Name: realm.KindGlobal, Noun: "global settings", Shared: true, InFiles: true,
			Prepare: prepareSettings, Check: checkSettings, References: settingsReferences, Groups: settingsGroups, Minimize: minimizeSettings,
		},
		{
			Name: realm.KindSettings, Noun: "settings", InFiles: true,
			Prepare: prepareSettings, Check: checkSettings, References: settingsReferences, Groups: settingsGroups, Minimize: minimizeSettings,
		},
		{Name: realm.KindGroup, Noun: "group", HasData: true, Form: groupForm(), Prepare: prepareGroup, Minimize: minimizeGroup, Redact: redactGroup, DisplayName: readName},
		{
			Name: realm.KindClient, Noun: "client", InFiles: true, GrantsLogin: true, Form: clientForm(),
			Prepare: prepareClient, References: clientReferences, Groups: clientGroups, Minimize: minimizeClient, Redact: redactClient, EqualExceptSecret: settings.EqualExceptSecret,
			Secrets: fixedSecrets("advancedOAuth2ClientConfig.customProperties", "signEncOAuth2ClientConfig.jwkSet"),
		},
		{
			Name: realm.KindResourceType, Noun: "resource type", Feature: placement.FeaturePolicies, Form: resourceTypeForm(),
			Prepare: prepareResourceType, Keys: resourceTypeKeys, Minimize: minimizePolicyDocument, DisplayName: readName,
		},
		{
			Name: realm.KindPolicySet, Noun: "policy set", Feature: placement.FeaturePolicies, Form: policySetForm(),
			Prepare: preparePolicySet, Check: checkPolicySets, Keys: policySetKeys, References: policySetReferences, Minimize: minimizePolicyDocument,
		},
		{
			Name: realm.KindPolicy, Noun: "policy", Feature: placement.FeaturePolicies, Form: authorizationPolicyForm(),
			Prepare: preparePolicy, Check: checkPolicies, References: policyReferences, Groups: policyGroups, Minimize: minimizePolicyDocument,
		},
		{
			Name: realm.KindForwardAuthApp, Noun: "forward auth application", InFiles: true, GrantsLogin: true, Feature: placement.FeatureForwardAuthApps, Form: forwardAuthForm(),
			Resource: Resource{Path: "forwardAuthApps", Title: "Forward Auth Applications"},
			Prepare:  prepareForwardAuthApp, Check: checkForwardAuthApps, References: forwardAuthReferences, Groups: forwardAuthGroups,
		},
		{
			Name: realm.KindIdentityProvider, Noun: "identity provider", InFiles: true, GrantsLogin: true, ResolvesPlaceholders: true, Form: providerForm(),
			Prepare: prepareProvider, References: providerReferences, Groups: providerGroups, Minimize: minimizeProvider, Redact: redactProvider,
		},
		{
			Name: realm.KindAgent, Noun: "agent", InFiles: true, GrantsLogin: true, Feature: placement.FeatureAgents, Form: agentForm(),
			Prepare: prepareAgent, Redact: redactAgent, EqualExceptSecret: agentsEqualExceptPassword,
		},
		{
			Name: realm.KindWebhook, Noun: "webhook", GrantsLogin: true, ResolvesPlaceholders: true, Form: webhookForm(),
			Resource: Resource{Path: "webhooks", Title: "Webhook Service"},
			Prepare:  prepareWebhook, Check: checkWebhooks, Minimize: minimizeWebhook, Redact: redactWebhook, Secrets: fixedSecrets("url", "headers", "body"), Readable: withHost,
		},
		{
			Name: realm.KindMailServer, Noun: "SMTP server", GrantsLogin: true, NamesHosts: true, Feature: placement.FeatureStoredHosts, Form: mailServerForm(),
			Resource: Resource{Path: "mailServers", Title: "SMTP Servers"},
			Prepare:  prepareMailServer, Redact: redactPassword,
		},
		{
			Name: realm.KindPublicURL, Noun: "public URL", GrantsLogin: true, NamesHosts: true, StaysInPlace: true, Feature: placement.FeatureStoredHosts, Form: publicURLForm(),
			Resource: Resource{Path: "publicUrls", Title: "Public URLs"},
			Prepare:  preparePublicURL, Check: checkSettings,
		},
		{
			Name: realm.KindLDAPDirectory, Noun: "LDAP directory", GrantsLogin: true, NamesHosts: true, Feature: placement.FeatureStoredHosts, Form: ldapDirectoryForm(),
			Resource: Resource{Path: "ldapDirectories", Title: "LDAP Directories"},
			Prepare:  prepareLDAPDirectory, Redact: redactPassword,
		},
		{
			Name: realm.KindEmailTemplate, Noun: "email template", InFiles: true, GrantsLogin: true, ResolvesPlaceholders: true, Form: templateForm(),
			Resource: Resource{Path: "emailTemplates", Title: "Email Templates"},
			Prepare:  prepareEmailTemplate,
		},
		{
			Name: realm.KindScript, Noun: "script", InFiles: true, GrantsLogin: true, Form: scriptForm(),
			Prepare: prepareScript, Keys: scriptKeys, References: scriptReferences, Minimize: minimizeScript, DisplayName: readName, Readable: withPlainSource,
		},
		{
			Name: realm.KindAuthModule, Noun: "authentication module", InFiles: true, GrantsLogin: true, ResolvesPlaceholders: true, Feature: placement.FeatureChains, Form: moduleForm(),
			Prepare: prepareModule, Keys: moduleKeys, Minimize: minimizeModule, Redact: redactModule, Secrets: listModuleSecrets,
		},
		{
			Name: realm.KindAuthChain, Noun: "authentication chain", InFiles: true, GrantsLogin: true, ResolvesPlaceholders: true, Feature: placement.FeatureChains, Form: chainForm(),
			Prepare: prepareChain, Check: checkChains, References: chainReferences, Minimize: minimizeChain,
		},
		{
			Name: realm.KindNode, Noun: "node", InFiles: true, GrantsLogin: true, ResolvesPlaceholders: true,
			Prepare: prepareNode, References: nodeReferences, Minimize: minimizeNode, Redact: redactNode, DisplayName: readNodeType, Secrets: listNodeSecrets,
		},
		{Name: realm.KindTree, Noun: "journey", InFiles: true, GrantsLogin: true, ResolvesPlaceholders: true, Prepare: prepareTree},
	}
}

// Of returns the declaration of a kind, or the zero Kind if its documents are not configuration.
func (t Table) Of(name realm.DocumentKind) Kind {
	if i := slices.IndexFunc(t, func(k Kind) bool { return k.Name == name }); i >= 0 {
		return t[i]
	}
	return Kind{}
}

// OfRealms returns the kinds of configuration that each realm has for itself.
func (t Table) OfRealms() (names []realm.DocumentKind) {
	for _, k := range t {
		if !k.Shared {
			names = append(names, k.Name)
		}
	}
	return names
}

// Portable returns the kinds of OfRealms that an export or the restore of a realm covers.
func (t Table) Portable() []realm.DocumentKind {
	return slices.DeleteFunc(t.OfRealms(), func(name realm.DocumentKind) bool { return t.Of(name).StaysInPlace })
}

// realmOf returns the realm that stores the documents of this kind which apply to the realm r.
func (k Kind) realmOf(r realm.Name) realm.Name {
	if k.Shared {
		return realm.Root
	}
	return r
}

// Minimal returns the result of Minimize, if the kind has that function and the document exists.
func (k Kind) Minimal(d realm.Document, global Bodies) json.RawMessage {
	if k.Minimize == nil || d.Body == nil {
		return d.Body
	}
	return k.Minimize(d, global)
}
