package nodes

import (
	"encoding/json"
	"errors"
	"regexp"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// Ways in which things register. AM's others need software statements.
const (
	withCertificate = "POP_WITH_CERTIFICATE"
	withoutTrust    = "POP_WITHOUT_TRUST" // a tree that is open to strangers asks something else as well
)

// thingRegistration keeps the key of a thing that shows it has the key.
type thingRegistration struct {
	certificate, ownName         bool // it needs one; for the name that it asks for
	creates, rotates, overwrites bool
	presets, claims              map[string]string // by attribute; attributes by claim
	names                        *regexp.Regexp    // nil: any
}

func thingRegistrationType() node.Type {
	return node.Type{
		Name:     "IotRegistrationNode",
		Title:    "Register Thing",
		Help:     describeThingRegistration(),
		Refusals: node.Refusals{failed: {Text: "the thing cannot be registered: its token or certificate is invalid, or its name is not allowed"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(challengeKey(c.ID))
			c.Outcomes(passed, failed)
			n := thingRegistration{
				certificate: c.String("jwtRegistrationMethod", "JWT Registration Method", node.Default(withCertificate), node.OneOf(withCertificate, withoutTrust)) == withCertificate,
				ownName:     c.Bool("verifySubject", "Verify Certificate Subject", node.Default(true)),
				creates:     c.Bool("createIdentity", "Create Identity"),
				rotates:     c.Bool("allowKeyRotation", "Rotate Confirmation Key"),
				presets:     c.StringMap("defaultAttributeValues", "Default Values for Thing Attributes"),
				claims:      c.StringMap("claimToAttributeMapping", "Claim to Attribute Mapping"),
				overwrites:  c.Bool("allowAttributeOverwrite", "Overwrite Attributes"),
			}
			pattern := c.String("nameValidationRegex", "Name Validation Regex")
			var err error
			if pattern != "" {
				if n.names, err = regexp.Compile("^(?:" + pattern + ")$"); err != nil {
					return nil, errors.New("nameValidationRegex: " + err.Error())
				}
			}
			return n, nil
		},
	}
}

func describeThingRegistration() node.Help {
	return node.Help{
		Category: node.CategoryThings,
		Purpose: "Registers the public key of an IoT device (a thing). " +
			"To trust a CA for IoT devices in all realms, set `am.services.iot.cert.verification` under `scripts.values` to its PEM certificate. " +
			"An IoT device's certificate is verified only at registration, and revocation lists are not checked.",
		Attributes: map[string]string{
			"jwtRegistrationMethod": "With `POP_WITH_CERTIFICATE`, the thing's key must have a trusted certificate in `x5c`. " +
				"With `POP_WITHOUT_TRUST`, any client can register. Software statements are not supported.",
			"verifySubject": "Requires the certificate's CN or UID to equal the thing's name. " +
				"If false, a trusted certificate can register any name.",
			"createIdentity":          "Creates an account for an unknown thing. If false, the account must already exist.",
			"allowKeyRotation":        "Lets a registered thing replace its key.",
			"defaultAttributeValues":  "Fixed values for the thing's profile, by attribute.",
			"claimToAttributeMapping": "Copies JWT claims into the thing's profile. Each key is a claim, and each value is an attribute.",
			"allowAttributeOverwrite": "Lets a registration overwrite attributes that already have a value.",
			"nameValidationRegex":     "A regular expression (RE2 syntax) that the whole name of the thing must match. If empty, any name is allowed.",
		},
		Outcomes: map[string]string{
			"success": "The key was registered.",
			"failure": "The JWT, certificate or name was rejected, or the account could not be created or updated.",
		},
		Example: []string{"createIdentity: true"},
	}
}

func (n thingRegistration) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		return challengeThing(c, "jwt-pop-registration")
	}
	text, err := c.Answer(0).Text(0)
	if err != nil {
		return nil, err
	}
	token, asked, read := signedAnswer(c, text)
	key := token.said.Confirms.Key
	if !read || asked == "" || token.said.Nonce != asked || key == nil || key.KeyID == "" || !token.holds(c.Now, meansRealm(c, nil)) || !token.isBy(*key) ||
		n.names != nil && !n.names.MatchString(token.said.Subject) {
		return node.Goto(failed), nil
	}
	if n.certificate {
		if is, err := certified(c, *key); !is || n.ownName && !isCalled(key.Certificates[0].Subject, token.said.Subject) {
			return node.Goto(failed), err
		}
	}
	keys, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{*key}})
	if err != nil {
		return nil, err
	}
	found := node.Do(c, node.Lookup{User: token.said.Subject})
	if !found.OK {
		if !n.creates {
			return node.Goto(failed), nil
		}
		made := node.Do(c, node.CreateObject{Object: node.Object{Name: token.said.Subject, Attributes: n.attributes(identity.Identity{}, token, string(keys))}, At: c.Now})
		if !made.OK {
			return node.Goto(failed), nil
		}
		return welcomeThing(c, made.Identity, made.UniversalID, token), nil
	}
	if kept, known := thingKey(found.Identity, key.KeyID); known && token.isBy(kept) { // as when the step is run again
		return welcomeThing(c, found.Identity, found.UniversalID, token), nil
	}
	// People are no things: else a stranger could give somebody a key.
	known := found.Identity.Attributes
	if len(known[attributeThingType]) == 0 || len(known[attributeThingKeys]) > 0 && !n.rotates {
		return node.Goto(failed), nil
	}
	now := node.Do(c, node.Update{User: found.Identity.Name, Change: identity.CompareAndSet{
		Seen: found.Identity.Fingerprint(c.Now), At: c.Now, Attributes: n.attributes(found.Identity, token, string(keys)),
	}})
	if _, stored := thingKey(now.Identity, key.KeyID); !now.OK || !stored {
		return node.Goto(failed), nil // somebody else was faster
	}
	return welcomeThing(c, now.Identity, now.UniversalID, token), nil
}

// attributes are those that a thing gets. None of them is one by which a user is known, or administered.
func (n thingRegistration) attributes(was identity.Identity, t signedToken, keys string) map[string][]string {
	all := map[string][]string{}
	put := func(attribute string, value any) {
		if n.overwrites || len(was.Attributes[attribute]) == 0 {
			collect(all, attribute, value, nil)
		}
	}
	for attribute, value := range n.presets {
		put(attribute, value)
	}
	for claim, attribute := range n.claims {
		if value := t.all[claim]; value != nil && !identity.GrantsRole(attribute) {
			put(attribute, value)
		}
	}
	if len(was.Attributes[attributeThingType]) == 0 && len(all[attributeThingType]) == 0 {
		all[attributeThingType] = []string{"device"}
	}
	all[attributeThingKeys] = []string{keys}
	return all
}
