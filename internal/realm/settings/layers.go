package settings

import (
	"encoding/json"
	"errors"
	"fmt"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// Documents are the ids of a realm's settings documents, GlobalDocuments those
// of the whole deployment's.
func Documents() []string { return ids(places(false)) }

// GlobalDocuments are the ids of the settings documents of the whole deployment.
func GlobalDocuments() []string { return ids(places(true)) }

// DocumentPlace is where AM's API serves a settings document, below realm-config
// or global-config.
func DocumentPlace(id string) string {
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

func ids(all []place) []string {
	names := make([]string, len(all))
	for i, p := range all {
		names[i] = p.id
	}
	return names
}

// place is where a settings document stands.
type place struct {
	id string
	// within is the member that holds the attributes; empty for the top.
	within     string
	attributes func(*draft) []attribute
}

// places lists the documents of a realm, or of the whole deployment, the weaker
// before the stronger; "authentication" is the first.
func places(global bool) []place {
	if global {
		const defaults = "defaults"
		return []place{
			{realm.DocumentAuthentication, defaults, authentication},
			{realm.DocumentSession, "", session},
			{realm.DocumentProperties, defaults, propertyList},
			{realm.DocumentValidation, defaults, validation},
			{realm.DocumentProvider, defaults, provider},
			{realm.DocumentSojourn, defaults, own},
			{realm.DocumentPlatform, "", platform},
			{realm.DocumentREST, "", api},
			{realm.DocumentServerSession, "", serverSession},
			{realm.DocumentServerSecurity, "", serverSecurity},
			{realm.DocumentServerAdvanced, "", serverAdvanced},
		}
	}
	return []place{
		{realm.DocumentAuthentication, "", authentication},
		{realm.DocumentSession, "", sessionAndProperties},
		{realm.DocumentProperties, "", propertyList},
		{realm.DocumentValidation, "", validation},
		{realm.DocumentProvider, "", provider},
		{realm.DocumentSojourn, "", own},
	}
}

// Optional reports whether a realm has a settings document only after somebody has made it, and
// does without what it is about until then.
func Optional(id string) bool { return id == realm.DocumentProvider }

func (l Layers) has(id string) bool { return !Optional(id) || !amjson.Absent(l.Own[id]) }

// sessionAndProperties are a realm's attributes of the document "session", where
// the list of session properties stood once.
func sessionAndProperties(d *draft) []attribute {
	older := propertyList(d)
	for i := range older {
		older[i].about = "The older location of the session property allowlist. The list in `" + realm.DocumentProperties + "` takes precedence."
	}
	return append(session(d), wide(older...)...)
}

// Layers are what a realm's settings are made of, the weakest first: AM's
// defaults, the process, documents of the whole deployment, documents of the
// realm. Documents go by their ids; each may be absent, and so may each
// attribute.
type Layers struct {
	Process     realm.Deployment
	Global, Own map[string]json.RawMessage
}

// Settings reads the settings. All faults are reported at once, joined, each a
// *SettingError that says what the attribute allows. What is at fault counts as
// absent, so that the settings are good ones in any case. Attributes without a
// meaning here are not judged.
func (l Layers) Settings() (realm.Settings, error) {
	d, faults := l.read()
	return d.Settings, errors.Join(faults...)
}

func (l Layers) read() (*draft, []error) {
	d := newDraft(l.Process)
	faults := d.layer(places(true), l.Global)
	faults = append(faults, d.layer(places(false), l.Own)...)
	if l.has(realm.DocumentProvider) {
		p := d.provider
		if d.claimsByClass {
			p.ClaimsScript = ""
		}
		d.Provider = &p
	}
	return d, faults
}

// Unknown names the attributes of the documents that nobody knows, AM included,
// as "document: path", sorted within each. They are kept.
func (l Layers) Unknown() []string {
	var unknown []string
	d := newDraft(l.Process)
	for _, p := range places(true) {
		unknown = append(unknown, p.open(d, l.Global).unknown()...)
	}
	for _, p := range places(false) {
		unknown = append(unknown, p.open(d, l.Own).unknown()...)
	}
	return unknown
}

// Document is what the configuration API shows of a realm's settings document:
// every attribute, as stored where it has a value there, else as it is in force,
// else, where it has no meaning here, by AM's default. Secrets are shown as null.
// ErrNoDocument means that there is none with this id, or that the realm does without.
func (l Layers) Document(id string) (json.RawMessage, error) {
	if !l.has(id) {
		return nil, realm.ErrNoDocument
	}
	d, _ := l.read()
	return show(d, places(false), id, l.Own, false)
}

// GlobalDocument is Document for those of the whole deployment.
func (l Layers) GlobalDocument(id string) (json.RawMessage, error) {
	d, _ := Layers{Process: l.Process, Global: l.Global}.read()
	return show(d, places(true), id, l.Global, true)
}

func show(d *draft, all []place, id string, stored map[string]json.RawMessage, global bool) (json.RawMessage, error) {
	for _, p := range all {
		if p.id == id {
			return p.open(d, stored).show(global, p.attributes(newDraft(d.Deployment)))
		}
	}
	return nil, realm.ErrNoDocument
}

func (p place) open(d *draft, stored map[string]json.RawMessage) document {
	return document{p.id, p.within, stored[p.id], p.attributes(d)}
}

// draft is settings in the making. Some of AM's attributes make one setting
// together.
type draft struct {
	realm.Settings
	quotas     bool // they are switched on
	quotaLimit int
	unsigned   bool // client-side tokens may do without a signature

	provider      realm.Provider // for a realm that has one
	claimsByClass bool           // a Java class makes the claims
}

func newDraft(process realm.Deployment) *draft {
	d := &draft{Settings: realm.DefaultSettings(), quotaLimit: 5, provider: realm.DefaultProvider()}
	d.Deployment, d.SuccessURL = process, process.Console
	return d
}

// layer reads the documents of one layer over what is there.
func (d *draft) layer(all []place, stored map[string]json.RawMessage) []error {
	before := *d
	var faults []error
	for _, p := range all {
		opened := p.open(d, stored)
		faults = append(faults, opened.inMemory()...)
		faults = append(faults, opened.read()...)
	}
	return append(faults, d.settle(&before, all, stored)...)
}

// settle judges attributes together, takes back what does not fit, and draws
// from them what they mean together.
func (d *draft) settle(before *draft, all []place, stored map[string]json.RawMessage) []error {
	var faults []error
	fault := func(document, attribute, detail string) {
		faults = append(faults, &realm.SettingError{Document: document, Attribute: attribute, Detail: detail})
	}
	const suspended = "trees.suspendedAuthenticationTimeout"
	if d.SuspendDuration > d.JourneyMaxDuration {
		if set, err := all[0].open(d, stored).contents(); err == nil && !amjson.Absent(set.groups["trees"]["suspendedAuthenticationTimeout"]) {
			fault(realm.DocumentAuthentication, suspended, fmt.Sprintf(
				"it must not exceed the maximum duration of a journey, which is %s (trees.authenticationSessionsMaxDuration)", d.JourneyMaxDuration))
		}
		d.SuspendDuration = d.JourneyMaxDuration
	}
	const signing = "stateless.statelessSigningType"
	switch c := d.ClientSide; {
	case c.Signing == realm.SigningNone && c.Encryption == realm.EncryptionNone:
		fault(realm.DocumentSession, signing, "signing and encryption cannot both be NONE, because anyone could forge a session")
		d.ClientSide = before.ClientSide
	case c.Signing == realm.SigningNone && c.Encryption == realm.RSAEncryption:
		fault(realm.DocumentSession, signing, "NONE cannot be combined with RSA encryption, because anyone with the public key could forge a session")
		d.ClientSide = before.ClientSide
	case c.Signing == realm.SigningNone && !d.unsigned:
		fault(realm.DocumentSession, signing, "NONE requires org.forgerock.openam.session.stateless.signing.allownone to be true")
		d.ClientSide = before.ClientSide
	}
	if err := d.Deployment.Cookies.Check(); err != nil {
		if d.Deployment.Cookies.SameSite == realm.SameSiteNone {
			fault(realm.DocumentServerAdvanced, "com.sun.identity.cookie.samesite", err.Error())
		} else {
			fault(realm.DocumentServerSecurity, groupCookie+".com.iplanet.am.cookie.name", err.Error())
		}
		d.Deployment.Cookies = before.Deployment.Cookies
	}
	if d.Quota.Limit = 0; d.quotas {
		d.Quota.Limit = d.quotaLimit
	}
	return faults
}

// GlobalWithin is the member of a document of the whole deployment that holds its
// attributes; empty for the top.
func GlobalWithin(id string) string {
	for _, p := range places(true) {
		if p.id == id {
			return p.within
		}
	}
	return ""
}
