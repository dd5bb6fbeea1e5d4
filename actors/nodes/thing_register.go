package nodes

import (
	"encoding/json"
	"errors"
	"regexp"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/internal/users/identity"
)

// Registration methods for IoT devices. PingAM's other methods need software statements, which
// Sojourn does not support.
const (
	methodWithCertificate = "POP_WITH_CERTIFICATE"
	methodWithoutTrust    = "POP_WITHOUT_TRUST" // any client can register, so a public journey should add another check
)

// thingRegistration is the node that registers the public key of an IoT device (a thing), after the
// device has proved possession of the private key.
type thingRegistration struct {
	requireCertificate, verifySubject               bool // require a trusted certificate; require its subject to match the device's name
	createAccount, allowKeyRotation, allowOverwrite bool
	defaultValues, claimToAttribute                 map[string]string // fixed values by attribute name; attribute names by JWT claim
	namePattern                                     *regexp.Regexp    // pattern that device names must match; nil allows any name
}

// thingRegistrationType returns the Register Thing node type, which registers the public key of an
// IoT device.
func thingRegistrationType() node.Type {
	return node.Type{
		Name:     "IotRegistrationNode",
		Title:    "Register Thing",
		Help:     describeThingRegistration(),
		Refusals: node.Refusals{outcomeFailure: {Text: "the thing cannot be registered: its token or certificate is invalid, or its name is not allowed"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(challengeKey(c.ID))
			c.Outcomes(outcomeSuccess, outcomeFailure)
			n := thingRegistration{
				requireCertificate: c.String("jwtRegistrationMethod", "JWT Registration Method", node.Default(methodWithCertificate), node.OneOf(methodWithCertificate, methodWithoutTrust)) == methodWithCertificate,
				verifySubject:      c.Bool("verifySubject", "Verify Certificate Subject", node.Default(true)),
				createAccount:      c.Bool("createIdentity", "Create Identity"),
				allowKeyRotation:   c.Bool("allowKeyRotation", "Rotate Confirmation Key"),
				defaultValues:      c.StringMap("defaultAttributeValues", "Default Values for Thing Attributes"),
				claimToAttribute:   c.StringMap("claimToAttributeMapping", "Claim to Attribute Mapping"),
				allowOverwrite:     c.Bool("allowAttributeOverwrite", "Overwrite Attributes"),
			}
			if !n.requireCertificate && (n.allowKeyRotation || !n.createAccount) { // any client can set the key of an existing thing
				c.On(outcomeSuccess, fact.AnyUser, fact.Stores(fact.DeviceKey), fact.Identifies, fact.Sets(node.KeyUsername))
			} else {
				c.On(outcomeSuccess, fact.AnyUser, fact.Creates, fact.Identifies, fact.Sets(node.KeyUsername))
			}
			pattern := c.String("nameValidationRegex", "Name Validation Regex")
			var err error
			if pattern != "" {
				if n.namePattern, err = regexp.Compile("^(?:" + pattern + ")$"); err != nil {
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
			"A device's certificate is verified only at registration, and revocation lists are not checked.",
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

// Process has an IoT device sign a challenge, and stores the device's public key in its account.
// Depending on the configuration, it also requires a trusted certificate and creates a missing
// account. The outcome is "success" or "failure".
func (n thingRegistration) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		return challengeThing(c, "jwt-pop-registration")
	}
	jws, err := c.Answer(0).Text(0)
	if err != nil {
		return nil, err
	}
	token, challenge, ok := parseChallengeResponse(c, jws)
	key := token.claims.Confirmation.Key
	if !ok || challenge == "" || token.claims.Nonce != challenge || key == nil || key.KeyID == "" || !token.isValidFor(c.Now, realmAudienceMatcher(c, nil)) || !token.isSignedBy(*key) ||
		n.namePattern != nil && !n.namePattern.MatchString(token.claims.Subject) {
		return node.Goto(outcomeFailure), nil
	}
	if n.requireCertificate {
		if trusted, err := verifyThingCertificate(c, *key); !trusted || n.verifySubject && !subjectHasName(key.Certificates[0].Subject, token.claims.Subject) {
			return node.Goto(outcomeFailure), err
		}
	}
	keySetJSON, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{*key}})
	if err != nil {
		return nil, err
	}
	found := node.Do(c, node.Lookup{User: token.claims.Subject})
	if !found.OK {
		if !n.createAccount {
			return node.Goto(outcomeFailure), nil
		}
		created := node.Do(c, node.CreateObject{Object: node.Object{Name: token.claims.Subject, Attributes: n.buildAttributes(identity.Identity{}, token, string(keySetJSON))}, At: c.Now})
		if !created.OK {
			return node.Goto(outcomeFailure), nil
		}
		return acceptThing(c, created.Identity, created.UniversalID, token), nil
	}
	if storedKey, known := findThingKey(found.Identity, key.KeyID); known && token.isSignedBy(storedKey) { // the key is already registered, for example because this step is being retried
		return acceptThing(c, found.Identity, found.UniversalID, token), nil
	}
	// The device is registering a public key for an account that already exists. Allow that only if
	// the account is marked as an IoT device. Otherwise an attacker could add a key to a person's
	// account.
	known := found.Identity.Attributes
	if len(known[attributeThingType]) == 0 || len(known[attributeThingKeys]) > 0 && !n.allowKeyRotation {
		return node.Goto(outcomeFailure), nil
	}
	updated := node.Do(c, node.Update{User: found.Identity.Name, Change: identity.CompareAndSet{
		Fingerprint: found.Identity.Fingerprint(c.Now), At: c.Now, Attributes: n.buildAttributes(found.Identity, token, string(keySetJSON)),
	}})
	if _, stored := findThingKey(updated.Identity, key.KeyID); !updated.OK || !stored {
		return node.Goto(outcomeFailure), nil // the key was not stored, for example because of a concurrent update to the account
	}
	return acceptThing(c, updated.Identity, updated.UniversalID, token), nil
}

// buildAttributes returns the attributes to store for a registering IoT device: the configured
// defaults, the mapped claims of token, and its key set. The defaults and claims cannot set
// protected attributes, such as the username or the role attribute.
func (n thingRegistration) buildAttributes(existing identity.Identity, token signedToken, keySetJSON string) map[string][]string {
	attrs := map[string][]string{}
	put := func(attribute string, value any) {
		if n.allowOverwrite || len(existing.Attributes[attribute]) == 0 {
			flattenAttribute(attrs, attribute, value, nil)
		}
	}
	for attribute, value := range n.defaultValues {
		put(attribute, value)
	}
	for claim, attribute := range n.claimToAttribute {
		if value := token.rawClaims[claim]; value != nil && !identity.GrantsRole(attribute) {
			put(attribute, value)
		}
	}
	if len(existing.Attributes[attributeThingType]) == 0 && len(attrs[attributeThingType]) == 0 {
		attrs[attributeThingType] = []string{"device"}
	}
	attrs[attributeThingKeys] = []string{keySetJSON}
	return attrs
}
