package script

import (
	"bytes"
	_ "embed" // for the texts of Stock
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"unicode/utf8"
)

// Attribute is the name under which a node that runs a script is given its Program, as
// JSON. It is part of what makes a version of a tree: a journey keeps the script that it
// began with.
const Attribute = "_program"

// Contexts of scripts: Decision is that of most scripts of journeys, ClaimsContext that of those
// that make claims, ProfileContext that of those for what identity providers say.
const (
	Decision       = "AUTHENTICATION_TREE_DECISION_NODE"
	ClaimsContext  = "OIDC_CLAIMS"
	ProfileContext = "SOCIAL_IDP_PROFILE_TRANSFORMATION"
)

// Ids of scripts that need not be stored. StockProfile takes what an identity provider says as this server reads it;
// StockAccount makes an account's attributes of that, and is no UUID.
const (
	StockProfile = "6f1d8a52-3b7e-4c90-a4d5-0e2c7b9f1a36"
	StockAccount = "58c824ae-84ed-4724-82cd-db128fc3f6c"
)

// Stored is what a script's document says of it.
type Stored struct {
	Name, Language, Text string
	Context, Evaluator   string
}

// NewProgram is what runs of a stored script. libraries are those of its realm, by name. An
// error says why this script cannot run here.
func NewProgram(s Stored, libraries map[string]string) (*Program, error) {
	p := &Program{Name: s.Name, Text: plain(s.Text)}
	switch {
	case strings.EqualFold(s.Language, "GROOVY") && s.Context == ProfileContext:
		var err error
		if p.Text, err = fromGroovy(p.Text); err != nil {
			return nil, err
		}
	case s.Language != "" && !strings.EqualFold(s.Language, "JAVASCRIPT"):
		return nil, errors.New("the script is written in " + s.Language + ", but only JavaScript is supported")
	}
	if s.Context != Decision {
		p.Context = s.Context
	}
	p.Next = s.Context == "SCRIPTED_DECISION_NODE" || s.Context == "CONFIG_PROVIDER_NODE_NEXT_GEN" || strings.TrimPrefix(strings.ToUpper(s.Evaluator), "V") == "2.0" || strings.EqualFold(s.Evaluator, "V2_0")
	if p.Next {
		p.require(p.Text, libraries)
	}
	return p, nil
}

// plain is a script's text where an export has kept it in base64.
func plain(text string) string {
	raw, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil || len(raw) == 0 || !utf8.Valid(raw) || bytes.ContainsRune(raw, 0) {
		return text
	}
	return string(raw)
}

// Requires reports whether a script may ask for libraries.
func Requires(text string) bool { return strings.Contains(text, "require") }

// require adds the libraries whose names a text has, and those that these have.
func (p *Program) require(text string, libraries map[string]string) {
	if !Requires(text) {
		return
	}
	for name, library := range libraries {
		if _, have := p.Libraries[name]; have || !strings.Contains(text, name) {
			continue
		}
		if p.Libraries == nil {
			p.Libraries = map[string]string{}
		}
		p.Libraries[name] = plain(library)
		p.require(p.Libraries[name], libraries)
	}
}

// Stock are the scripts that every AM has, by their ids: trees name them, and no export
// holds them.
func Stock(id string) (Stored, bool) {
	switch id {
	case "01e1a3c0-038b-4c16-956a-6c9d89328cff":
		return Stored{Name: "Authentication Tree Decision Node Script", Text: `outcome = "true";`}, true
	case "11e1a3c0-038b-4c16-956a-6c9d89328cff":
		return Stored{Name: "Scripted Decision Node Script", Text: `action.goTo("true");`, Evaluator: "2.0"}, true
	case "36863ffb-40ec-48b9-94b1-9a99f71cc3b5":
		return Stored{Name: "OIDC Claims Script", Text: stockClaims, Context: ClaimsContext, Evaluator: "2.0"}, true
	case StockAccount, "ed685f9f-5909-4726-86e8-22bd38b47663":
		return Stored{Name: "Normalized Profile to Managed User", Text: stockAccount, Context: ProfileContext, Evaluator: "2.0"}, true
	case "58d29080-4563-480b-89bb-1e7719776a21", "bae1d54a-e97d-4997-aa5d-c027f21af82c", "484e6246-dbc6-4288-97e6-54e55431402e", // Google, Facebook, Apple
		"73cecbfc-dad0-4395-be6a-6858ee3a80e5", "a7a78773-445b-4eca-bb93-409e86bced81", // Microsoft, GitHub
		StockProfile:
		return Stored{Name: "Profile Normalization", Text: "normalizedProfile;", Context: ProfileContext, Evaluator: "2.0"}, true
	}
	return Stored{}, false
}

// stockClaims makes the claims that applications are told where a realm has no script of its own
// for that: it is where such a script begins.
//
//go:embed claims.js
var stockClaims string

//go:embed profile.js
var stockAccount string

// Resolved is what a node is given under Attribute: a Program, or why there is none.
type Resolved struct {
	*Program

	Fault string `json:",omitempty"`
}

// Encode writes a Resolved for a node.
func (r Resolved) Encode() (json.RawMessage, error) { return json.Marshal(r) }

// DecodeResolved reads what Encode wrote; nothing is a node that was given none.
func DecodeResolved(raw json.RawMessage) (Resolved, error) {
	if len(raw) == 0 {
		return Resolved{Fault: "the script was not loaded"}, nil
	}
	var r Resolved
	err := json.Unmarshal(raw, &r)
	return r, err
}
