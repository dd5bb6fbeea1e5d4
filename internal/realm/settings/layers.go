package settings

import (
	"encoding/json"
	"errors"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// RealmDocumentIDs returns the IDs of the settings documents that a realm can have.
func RealmDocumentIDs() []string { return documentIDs(documentSpecs(false)) }

// GlobalDocumentIDs returns the IDs of the global settings documents, which apply to all realms.
func GlobalDocumentIDs() []string { return documentIDs(documentSpecs(true)) }

// DocumentPath returns the URL path at which AM's API serves a settings document, relative to
// realm-config or global-config.
func DocumentPath(id string) string {
	switch id {
	case realm.DocumentAuthentication:
		return "authentication"
	case realm.DocumentServerSession:
		return "servers/server-default/properties/session"
	case realm.DocumentServerSecurity:
		return "servers/server-default/properties/security"
	case realm.DocumentServerAdvanced:
		return "servers/server-default/properties/advanced"
	}
	return "services/" + id
}

func documentIDs(specs []documentSpec) []string {
	names := make([]string, len(specs))
	for i, spec := range specs {
		names[i] = spec.id
	}
	return names
}

// documentSpec describes one kind of settings document: its ID, layout and attributes.
type documentSpec struct {
	id string
	// wrapperKey is the key of the JSON object in which this settings document nests all its
	// attributes. It is empty if they are at the document's top level.
	wrapperKey string
	attributes func(*builder) []attribute
}

// documentSpecs lists the global or the per-realm settings documents. Later documents override
// earlier ones. "authentication" is always first.
func documentSpecs(global bool) []documentSpec {
	if global {
		const defaults = "defaults"
		return []documentSpec{
			{realm.DocumentAuthentication, defaults, authenticationAttributes},
			{realm.DocumentSession, "", sessionAttributes},
			{realm.DocumentProperties, defaults, propertyAllowlistAttributes},
			{realm.DocumentValidation, defaults, validationAttributes},
			{realm.DocumentProvider, defaults, providerAttributes},
			{realm.DocumentSojourn, defaults, globalSojournAttributes},
			{realm.DocumentPlatform, "", platformAttributes},
			{realm.DocumentREST, "", restAttributes},
			{realm.DocumentServerSession, "", serverSessionAttributes},
			{realm.DocumentServerSecurity, "", serverSecurityAttributes},
			{realm.DocumentServerAdvanced, "", serverAdvancedAttributes},
		}
	}
	return []documentSpec{
		{realm.DocumentAuthentication, "", authenticationAttributes},
		{realm.DocumentSession, "", realmSessionAttributes},
		{realm.DocumentProperties, "", propertyAllowlistAttributes},
		{realm.DocumentValidation, "", validationAttributes},
		{realm.DocumentProvider, "", providerAttributes},
		{realm.DocumentSojourn, "", sojournAttributes},
	}
}

// IsOptional reports whether a realm has the settings document id only after it is explicitly
// created. Until then, the feature that the document configures is disabled.
func IsOptional(id string) bool { return id == realm.DocumentProvider }

func (l Layers) hasDocument(id string) bool { return !IsOptional(id) || !amjson.IsAbsent(l.Realm[id]) }

// realmSessionAttributes defines the settings of a realm's "session" document, whose decoded values
// are stored in b. They include the session property allowlist, which older configurations have in
// this document.
func realmSessionAttributes(b *builder) []attribute {
	legacy := propertyAllowlistAttributes(b)
	for i := range legacy {
		legacy[i].description = "The older location of the session property allowlist. The list in `" + realm.DocumentProperties + "` takes precedence."
	}
	return append(sessionAttributes(b), markGlobalInAM(legacy...)...)
}

// Layers holds the sources of a realm's settings. From lowest to highest precedence, they are AM's
// defaults, the process configuration, the global documents and the realm's documents. Documents
// are keyed by ID. Any document or attribute may be absent.
type Layers struct {
	Process       realm.Deployment
	Global, Realm map[string]json.RawMessage
}

// Settings merges the layers into the realm's effective settings. The result is always usable,
// because invalid values are treated as absent. The error joins one *realm.SettingError for each
// invalid value. Most attributes without an effect are not validated.
func (l Layers) Settings() (realm.Settings, error) {
	b, errs := l.merge()
	if b.MFA.RequirePasskey && b.SignIn.IsDisabled(realm.MethodPasskey) {
		errs = append(errs, &realm.SettingError{Document: realm.DocumentSojourn, Attribute: "mfa.requirePasskey", Detail: "passkeys cannot be required while signIn.passkey is disabled"})
	}
	return b.Settings, errors.Join(errs...)
}

// merge applies the global documents and then the realm's documents to the defaults. It returns the
// result and all validation errors.
func (l Layers) merge() (*builder, []error) {
	b := newBuilder(l.Process)
	errs := b.applyLayer(documentSpecs(true), l.Global)
	errs = append(errs, b.applyLayer(documentSpecs(false), l.Realm)...)
	if l.hasDocument(realm.DocumentProvider) {
		provider := b.provider
		if b.claimsFromJavaClass {
			provider.ClaimsScript = ""
		}
		if b.accessTokenFromJavaClass {
			provider.AccessTokens.Script = ""
		}
		b.Provider = &provider
	}
	return b, errs
}

// UnknownAttributes returns the attributes that neither Sojourn nor AM knows, each as "document ID:
// path" and sorted per document. Such attributes are still stored.
func (l Layers) UnknownAttributes() []string {
	var unknown []string
	b := newBuilder(l.Process)
	for _, spec := range documentSpecs(true) {
		unknown = append(unknown, spec.bind(b, l.Global).unknownAttributes()...)
	}
	for _, spec := range documentSpecs(false) {
		unknown = append(unknown, spec.bind(b, l.Realm).unknownAttributes()...)
	}
	return unknown
}

// RenderDocument returns a realm's settings document as the configuration API shows it. An
// attribute that the document does not set is shown with the value in effect, or with AM's default
// if Sojourn ignores the attribute. Secrets are null. It returns realm.ErrNoDocument for an unknown
// ID, or for an optional document that the realm lacks.
func (l Layers) RenderDocument(id string) (json.RawMessage, error) {
	if !l.hasDocument(id) {
		return nil, realm.ErrNoDocument
	}
	b, _ := l.merge()
	return renderDocument(b, documentSpecs(false), id, l.Realm, false)
}

// RenderGlobalDocument is like RenderDocument, for a global settings document.
func (l Layers) RenderGlobalDocument(id string) (json.RawMessage, error) {
	b, _ := Layers{Process: l.Process, Global: l.Global}.merge()
	return renderDocument(b, documentSpecs(true), id, l.Global, true)
}

// renderDocument renders the stored settings document id for the API, with the values in b for the
// attributes that it does not set.
func renderDocument(b *builder, specs []documentSpec, id string, stored map[string]json.RawMessage, global bool) (json.RawMessage, error) {
	for _, spec := range specs {
		if spec.id == id {
			return spec.bind(b, stored).render(global, spec.attributes(newBuilder(b.Deployment)))
		}
	}
	return nil, realm.ErrNoDocument
}

// bind returns the stored document for spec, with its attributes bound to the fields of b.
func (spec documentSpec) bind(b *builder, stored map[string]json.RawMessage) document {
	return document{id: spec.id, wrapperKey: spec.wrapperKey, raw: stored[spec.id], attributes: spec.attributes(b)}
}

// builder collects a realm's settings during decoding, including the AM attributes that only affect
// realm.Settings in combination.
type builder struct {
	realm.Settings
	quotasEnabled bool // quotaLimit applies only if this is set
	quotaLimit    int
	allowUnsigned bool // client-side tokens may be unsigned

	provider            realm.Provider // used only if the realm has OpenID provider settings
	claimsFromJavaClass bool           // the claims plugin type is JAVA, so no claims script runs

	accessTokenFromJavaClass bool // likewise for the access token modification script
}

// newBuilder returns a builder that holds the default settings and the process configuration.
func newBuilder(process realm.Deployment) *builder {
	b := &builder{Settings: realm.DefaultSettings(), quotaLimit: 5, provider: realm.DefaultProvider()}
	b.Deployment, b.SuccessURL = process, process.ConsolePath
	return b
}

// applyLayer decodes the stored documents of one layer (global or realm) over the current settings,
// and returns all validation errors.
func (b *builder) applyLayer(specs []documentSpec, stored map[string]json.RawMessage) []error {
	before := *b
	var errs []error
	for _, spec := range specs {
		doc := spec.bind(b, stored)
		errs = append(errs, doc.checkInMemorySessions()...)
		errs = append(errs, doc.decode()...)
	}
	return append(errs, b.reconcile(&before)...)
}

// reconcile validates the settings that depend on each other and computes derived settings, after
// the global or the realm's documents have been applied. It returns an error for each invalid
// combination, and repairs it by restoring the earlier values from the
// builder named before.
func (b *builder) reconcile(before *builder) []error {
	var errs []error
	addError := func(document, attribute, detail string) {
		errs = append(errs, &realm.SettingError{Document: document, Attribute: attribute, Detail: detail})
	}
	const signing = "stateless.statelessSigningType"
	switch c := b.ClientSide; {
	case c.Signing == realm.SigningNone && c.Encryption == realm.EncryptionNone:
		addError(realm.DocumentSession, signing, "signing and encryption cannot both be NONE, because anyone could forge a session")
		b.ClientSide = before.ClientSide
	case c.Signing == realm.SigningNone && c.Encryption == realm.RSAEncryption:
		addError(realm.DocumentSession, signing, "NONE cannot be combined with RSA encryption, because anyone with the public key could forge a session")
		b.ClientSide = before.ClientSide
	case c.Signing == realm.SigningNone && !b.allowUnsigned:
		addError(realm.DocumentSession, signing, "NONE requires org.forgerock.openam.session.stateless.signing.allownone to be true")
		b.ClientSide = before.ClientSide
	}
	if err := b.Deployment.Cookies.Check(); err != nil {
		if b.Deployment.Cookies.SameSite == realm.SameSiteNone {
			addError(realm.DocumentServerAdvanced, "com.sun.identity.cookie.samesite", err.Error())
		} else {
			addError(realm.DocumentServerSecurity, groupCookie+".com.iplanet.am.cookie.name", err.Error())
		}
		b.Deployment.Cookies = before.Deployment.Cookies
	}
	if b.Quota.Limit = 0; b.quotasEnabled {
		b.Quota.Limit = b.quotaLimit
	}
	return errs
}

// GlobalWrapperKey returns the JSON key under which a global document's attributes are nested, or
// "" if they are top-level.
func GlobalWrapperKey(id string) string {
	for _, spec := range documentSpecs(true) {
		if spec.id == id {
			return spec.wrapperKey
		}
	}
	return ""
}
