package nodes

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// PingAM's names for the attributes of an account that represents an IoT device (a thing).
const (
	attributeThingType = identity.AttributeThing
	attributeThingKeys = "thingKeys" // the device's public keys, as a JSON Web Key Set (RFC 7517)
)

// keyThingClaims is the state key under which later nodes and scripts find the claims of an IoT
// device's verified JWT.
const keyThingClaims = "org.forgerock.am.iot.jwt.pop.verified_claims"

// outcomeRegister is the outcome for an IoT device that is unknown or uses an unregistered key.
const outcomeRegister tree.Outcome = "register"

// Authentication methods for IoT devices.
const (
	methodProofOfPossession = "PROOF_OF_POSSESSION" // the device signs a challenge from the server
	methodClientAssertion   = "CLIENT_ASSERTION"    // the device sends a JWT that it can reuse until it expires (RFC 7523)
)

// thingLogin is the node that authenticates an IoT device (a thing) by a JWT that the device has
// signed. A thing is stored as a user account with public keys.
type thingLogin struct {
	useClientAssertion bool
	extraAudiences     []string // additional accepted values of the JWT's "aud" claim
}

// thingLoginType returns the Authenticate Thing node type, which authenticates an IoT device by a
// JWT that the device has signed.
func thingLoginType() node.Type {
	return node.Type{
		Name:     "IotAuthenticationNode",
		Title:    "Authenticate Thing",
		Help:     describeThingLogin(),
		Refusals: node.Refusals{outcomeFailure: {Text: "the thing's token is not valid"}, outcomeRegister: {Text: "the thing is unknown, or has a different key"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(challengeKey(c.ID))
			c.Outcomes(outcomeSuccess, outcomeFailure, outcomeRegister)
			n := thingLogin{
				useClientAssertion: c.String("jwtAuthenticationMethod", "JWT Authentication Method", node.Default(methodProofOfPossession), node.OneOf(methodProofOfPossession, methodClientAssertion)) == methodClientAssertion,
			}
			c.Bool("issueRestrictedToken", "Issue Restricted Token")
			n.extraAudiences = c.StringList("additionalAudienceValues", "Additional Audience Values")
			c.On(outcomeSuccess, fact.AnyUser, fact.Proves(fact.DeviceKey), fact.Identifies, fact.Sets(node.KeyUsername))
			return n, nil
		},
	}
}

// describeThingLogin returns the reference documentation of the Authenticate Thing node type.
func describeThingLogin() node.Help {
	return node.Help{
		Category: node.CategoryThings,
		Purpose: "Authenticates an IoT device (a thing) with a JWT that it has signed. " +
			"The device is stored as a user with the attributes `thingType` and `thingKeys`. " +
			"The latter holds its JSON Web Key Set. " +
			"To block a thing, disable its account. PingAM's `/json/things` endpoint is not implemented.",
		Attributes: map[string]string{
			"jwtAuthenticationMethod": "With `PROOF_OF_POSSESSION`, the thing signs a challenge. " +
				"With `CLIENT_ASSERTION`, the thing sends a JWT client assertion (RFC 7523).",
			"issueRestrictedToken": node.NoEffect,
			"additionalAudienceValues": "Additional accepted values of the `aud` claim. " +
				"The realm's path is always accepted for proof of possession, and the token endpoint's URL for client assertions.",
		},
		Outcomes: map[string]string{
			"success":  "The JWT is valid.",
			"failure":  "The JWT is invalid or has expired.",
			"register": "The thing or its key is unknown. Connect this outcome to Register Thing.",
		},
	}
}

// Process asks an IoT device for a signed JWT and verifies it with the device's registered key. It
// takes the outcome "success" or "failure", or "register" if the device or its key is unknown.
func (n thingLogin) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		if n.useClientAssertion {
			return node.Ask{Callbacks: []callback.Callback{callback.NewHiddenValue("client_assertion", "")}}, nil
		}
		return challengeThing(c, "jwt-pop-authentication")
	}
	jws, err := c.Answer(0).Text(0)
	if err != nil {
		return nil, err
	}
	token, challenge, ok := parseChallengeResponse(c, jws)
	keyID, acceptsAudience := token.claims.Confirmation.ID, realmAudienceMatcher(c, n.extraAudiences)
	if n.useClientAssertion && ok {
		keyID, acceptsAudience = token.jws.Signatures[0].Header.KeyID, tokenEndpointAudienceMatcher(c, n.extraAudiences)
	}
	switch {
	case !ok, !token.isValidFor(c.Now, acceptsAudience):
		return node.Goto(outcomeFailure), nil
	case n.useClientAssertion && token.claims.Issuer != token.claims.Subject, !n.useClientAssertion && (challenge == "" || token.claims.Nonce != challenge):
		return node.Goto(outcomeFailure), nil
	}
	found := node.Do(c, node.Lookup{User: token.claims.Subject})
	key, known := findThingKey(found.Identity, keyID)
	switch {
	case !found.OK, !known:
		return node.Goto(outcomeRegister), nil
	case !token.isSignedBy(key):
		return node.Goto(outcomeFailure), nil
	}
	return acceptThing(c, found.Identity, found.UniversalID, token), nil
}

// challengeThing sends an IoT device a new challenge to sign, in a hidden-value callback with the
// given ID.
func challengeThing(c *node.Context, callbackID string) (node.Action, error) {
	challenge, err := newChallenge(c, 16, base64.RawURLEncoding)
	return node.Ask{Callbacks: []callback.Callback{callback.NewHiddenValue(callbackID, challenge)}}, err
}

// acceptThing records that an IoT device has authenticated, saves the claims of its token in
// transient state, and returns the success outcome.
func acceptThing(c *node.Context, thing identity.Identity, universalID string, token signedToken) node.Action {
	setIdentifiedUser(c, thing, universalID)
	c.Verified(thing.Name, account.DeviceKey)
	c.State.PutShared(node.KeyUsername, thing.Name)
	c.State.PutTransient(keyThingClaims, token.rawClaims)
	return node.Goto(outcomeSuccess)
}

// findThingKey returns the IoT device's registered public key with the given key ID, and whether it
// exists.
func findThingKey(thing identity.Identity, keyID string) (jose.JSONWebKey, bool) {
	for _, keySetJSON := range thing.Attributes[attributeThingKeys] {
		var set jose.JSONWebKeySet
		if json.Unmarshal([]byte(keySetJSON), &set) != nil {
			continue
		}
		if found := set.Key(keyID); keyID != "" && len(found) > 0 {
			return found[0], true
		}
	}
	return jose.JSONWebKey{}, false
}

// realmAudienceMatcher returns a function that reports whether a JWT audience is the login's realm
// or one of extraAudiences.
func realmAudienceMatcher(c *node.Context, extraAudiences []string) func(string) bool {
	return func(aud string) bool { return aud == string(c.Realm) || slices.Contains(extraAudiences, aud) }
}

// tokenEndpointAudienceMatcher returns a function that reports whether a JWT audience is an OAuth
// token endpoint URL of this server, or one of extraAudiences.
func tokenEndpointAudienceMatcher(c *node.Context, extraAudiences []string) func(string) bool {
	return func(aud string) bool {
		site := c.Settings.Deployment.PublicOrigin
		return site != "" && strings.HasPrefix(aud, site+"/") && strings.HasSuffix(aud, "/oauth2/access_token") || slices.Contains(extraAudiences, aud)
	}
}
