package script

import (
	"bytes"
	"cmp"
	_ "embed" // for the source code of the built-in scripts
	"encoding/base64"
	"encoding/json"
	"errors"
	"regexp"
	"strings"
	"unicode/utf8"
)

// ProgramAttribute is the node attribute that holds the node's script as an encoded Resolved. The
// attribute is part of the journey's version, so a login keeps the script that it started with.
const ProgramAttribute = "_program"

// PingAM's script contexts (script types). DecisionContext is used by most journey scripts,
// ClaimsContext by OpenID Connect claims scripts, and ProfileContext by scripts that transform a
// profile from an identity provider.
const (
	DecisionContext = "AUTHENTICATION_TREE_DECISION_NODE"
	ClaimsContext   = "OIDC_CLAIMS"
	ProfileContext  = "SOCIAL_IDP_PROFILE_TRANSFORMATION"
)

// AccessTokenContext is PingAM's script context for access token modification scripts.
const AccessTokenContext = "OAUTH2_ACCESS_TOKEN_MODIFICATION"

// emptyGroovyPattern matches Groovy source code that has only comments and imports, such as
// PingAM's default access token modification script.
var emptyGroovyPattern = regexp.MustCompile(`^(?:\s|/\*(?:[^*]|\*+[^*/])*\*+/|//.*(?:\n|$)|import [\w.* ]+;?)*$`)

// IDs of built-in scripts, which need not be stored in a realm. DefaultProfileScriptID returns the
// profile from an identity provider as Sojourn has normalized it. DefaultAccountScriptID maps that
// profile to account attributes; its value is not a valid UUID.
const (
	DefaultProfileScriptID = "6f1d8a52-3b7e-4c90-a4d5-0e2c7b9f1a36"
	DefaultAccountScriptID = "58c824ae-84ed-4724-82cd-db128fc3f6c"

	DefaultClaimsScriptID      = "36863ffb-40ec-48b9-94b1-9a99f71cc3b5"
	DefaultAccessTokenScriptID = "d22f9a0c-426a-4466-b95e-d0f125b0d5fa"
)

// Definition holds the fields of a stored script that determine how the script runs. Text is the
// source code, and Evaluator is PingAM's evaluatorVersion.
type Definition struct {
	Name, Language, Text string
	Context, Evaluator   string
}

// NewProgram converts a stored script to a runnable Program. libraries maps the names of the
// realm's library scripts to their source code. NewProgram returns an error if the script's
// language is not supported.
func NewProgram(def Definition, libraries map[string]string) (*Program, error) {
	p := &Program{Name: def.Name, Text: decodeIfBase64(def.Text)}
	switch {
	case strings.EqualFold(def.Language, "GROOVY") && def.Context == ProfileContext:
		var err error
		if p.Text, err = translateGroovy(p.Text); err != nil {
			return nil, err
		}
	case strings.EqualFold(def.Language, "GROOVY") && def.Context == AccessTokenContext && emptyGroovyPattern.MatchString(p.Text):
		p.Text = emptyAccessTokenSource
	case def.Language != "" && !strings.EqualFold(def.Language, "JAVASCRIPT"):
		return nil, errors.New("the script is written in " + def.Language + ", but only JavaScript is supported")
	}
	if def.Context != DecisionContext {
		p.Context = def.Context
	}
	p.Next = def.Context == "SCRIPTED_DECISION_NODE" || def.Context == "CONFIG_PROVIDER_NODE_NEXT_GEN" || strings.TrimPrefix(strings.ToUpper(def.Evaluator), "V") == "2.0" || strings.EqualFold(def.Evaluator, "V2_0")
	if p.Next {
		p.addLibraries(p.Text, libraries)
	}
	return p, nil
}

// decodeIfBase64 decodes source code that an export has stored in base64. It returns any other
// source code unchanged.
func decodeIfBase64(source string) string {
	raw, err := base64.StdEncoding.DecodeString(strings.TrimSpace(source))
	if err != nil || len(raw) == 0 || !utf8.Valid(raw) || bytes.ContainsRune(raw, 0) {
		return source
	}
	return string(raw)
}

// MayRequireLibraries reports whether a script might load libraries with require(). It is a
// substring test, so false positives are possible.
func MayRequireLibraries(source string) bool { return strings.Contains(source, "require") }

// requireCall matches a call of require() with a literal name.
var requireCall = regexp.MustCompile("\\brequire\\s*\\(\\s*(?:\"([^\"\n]+)\"|'([^'\n]+)'|`([^`\n]+)`)\\s*\\)")

// RequiredLibraries returns the names that source passes to require() as literals.
func RequiredLibraries(source string) (names []string) {
	for _, match := range requireCall.FindAllStringSubmatch(source, -1) {
		names = append(names, cmp.Or(match[1:]...))
	}
	return names
}

// addLibraries adds every library whose name occurs in source to p.Libraries, followed recursively
// by the libraries that those libraries name.
func (p *Program) addLibraries(source string, libraries map[string]string) {
	if !MayRequireLibraries(source) {
		return
	}
	for name, library := range libraries {
		if _, added := p.Libraries[name]; added || !strings.Contains(source, name) {
			continue
		}
		if p.Libraries == nil {
			p.Libraries = map[string]string{}
		}
		p.Libraries[name] = decodeIfBase64(library)
		p.addLibraries(p.Libraries[name], libraries)
	}
}

// Builtin returns the built-in equivalent of the PingAM default script with the given ID. Journeys
// refer to these scripts, but exports do not contain them.
func Builtin(id string) (Definition, bool) {
	switch id {
	case "01e1a3c0-038b-4c16-956a-6c9d89328cff":
		return Definition{Name: "Authentication Tree Decision Node Script", Text: `outcome = "true";`}, true
	case "11e1a3c0-038b-4c16-956a-6c9d89328cff":
		return Definition{Name: "Scripted Decision Node Script", Text: `action.goTo("true");`, Evaluator: "2.0"}, true
	case DefaultClaimsScriptID:
		return Definition{Name: "OIDC Claims Script", Text: defaultClaimsSource, Context: ClaimsContext, Evaluator: "2.0"}, true
	case DefaultAccessTokenScriptID:
		return Definition{Name: "OAuth2 Access Token Modification Script", Text: emptyAccessTokenSource, Context: AccessTokenContext}, true
	case DefaultAccountScriptID, "ed685f9f-5909-4726-86e8-22bd38b47663":
		return Definition{Name: "Normalized Profile to Managed User", Text: defaultAccountSource, Context: ProfileContext, Evaluator: "2.0"}, true
	case "58d29080-4563-480b-89bb-1e7719776a21", "bae1d54a-e97d-4997-aa5d-c027f21af82c", "484e6246-dbc6-4288-97e6-54e55431402e", // profile scripts of Google, Facebook and Apple
		"73cecbfc-dad0-4395-be6a-6858ee3a80e5", "a7a78773-445b-4eca-bb93-409e86bced81", // profile scripts of Microsoft and GitHub
		DefaultProfileScriptID:
		return Definition{Name: "Profile Normalization", Text: "normalizedProfile;", Context: ProfileContext, Evaluator: "2.0"}, true
	}
	return Definition{}, false
}

// emptyAccessTokenSource is an access token modification script that changes nothing.
const emptyAccessTokenSource = `// Add claims with accessToken.setField("name", "value").`

// defaultClaimsSource is a claims script that produces the claims that clients receive in a realm
// without a custom script. It is the starting point for writing a custom script.
//
//go:embed claims.js
var defaultClaimsSource string

//go:embed profile.js
var defaultAccountSource string

// Resolved is the result of looking up a node's script: either a Program, or an error message in
// Fault. It is stored in the node's ProgramAttribute.
type Resolved struct {
	*Program

	Fault string `json:",omitempty"`
}

// Encode returns r as the JSON value of a node's ProgramAttribute.
func (r Resolved) Encode() (json.RawMessage, error) { return json.Marshal(r) }

// DecodeResolved parses the JSON that embeds a loaded script in a node's configuration. The result
// holds either the program or, in Fault, the reason why it could not be loaded. Empty input gives
// such a Fault.
func DecodeResolved(raw json.RawMessage) (Resolved, error) {
	if len(raw) == 0 {
		return Resolved{Fault: "the script was not loaded"}, nil
	}
	var r Resolved
	err := json.Unmarshal(raw, &r)
	return r, err
}
