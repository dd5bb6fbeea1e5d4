package nodes

import (
	"errors"
	"slices"

	"sojourn/actors/callback"
	"sojourn/actors/node"
)

// acceptTerms is the node that shows the realm's terms and conditions until the user accepts them.
// A later Create Object or Patch Object node stores the acceptance.
type acceptTerms struct{}

// keyTermsVersion is the state key for the version of the terms that the user was shown.
const keyTermsVersion = "termsVersion"

// acceptTermsType returns the Accept Terms and Conditions node type, which asks the user to accept
// the realm's terms. The type does not set Pure, which would let the server rebuild the first page
// on submission instead of storing it: that could record newer terms than the user saw.
func acceptTermsType() node.Type {
	return node.Type{
		Name:  "AcceptTermsAndConditionsNode",
		Title: "Accept Terms and Conditions",
		Help:  describeAcceptTerms(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(keyTermsVersion)
			return acceptTerms{}, nil
		},
	}
}

func describeAcceptTerms() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Shows the terms and conditions from the realm settings `terms.version` and `terms.texts`, and continues when the user accepts them. " +
			"A later Create Object or Patch Object node records the acceptance. " +
			"If the realm has no terms, the login stops with an error.",
	}
}

// Process shows the realm's terms and conditions until the user accepts them. It saves the accepted
// version and the time in shared state, for a later node to store in the account.
func (acceptTerms) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		accepted, err := c.Answer(0).Bool(0)
		if err != nil {
			return nil, err
		}
		if accepted {
			c.State.PutShared(node.KeyTerms, map[string]any{
				termsVersionField: c.State.GetString(keyTermsVersion),
				termsDateField:    c.Now.UTC().Format("2006-01-02T15:04:05.000Z"),
			})
			return node.Goto(node.Next), nil
		}
	}
	terms := c.Settings.Terms
	switch {
	case terms.Version == "":
		return nil, errors.New("there are no terms to accept: set the realm setting terms.version")
	case len(terms.Texts) == 0:
		return nil, errors.New("there are no terms to accept: set the realm setting terms.texts")
	}
	c.State.PutShared(keyTermsVersion, terms.Version)
	return node.Ask{Callbacks: []callback.Callback{
		callback.NewTerms(terms.Version, c.Localize(terms.Texts, ""), terms.Date),
	}}, nil
}

// termsDecision is the node that checks whether the user has accepted the current terms and
// conditions.
type termsDecision struct{ identityAttribute string }

// termsDecisionType returns the Terms and Conditions Decision node type, which checks whether the
// user has accepted the realm's current terms.
func termsDecisionType() node.Type {
	return node.Type{
		Name:  "TermsAndConditionsDecisionNode",
		Title: "Terms and Conditions Decision",
		Help:  describeTermsDecision(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return termsDecision{readIdentityAttribute(c, "userName")}, nil
		},
	}
}

func describeTermsDecision() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Checks whether the user has accepted the current terms and conditions (the realm setting `terms.version`). " +
			"If the realm has no terms and conditions configured, the outcome is `true`.",
		Attributes: map[string]string{
			"identityAttribute": identifiedAttributeHelp,
		},
	}
}

// Process takes the outcome "true" if the user has accepted the current terms and conditions or the
// realm has none, and "false" otherwise.
func (n termsDecision) Process(c *node.Context) (node.Action, error) {
	version := c.Settings.Terms.Version
	if version == "" {
		return node.Goto(node.True), nil
	}
	user, err := findIdentifiedUser(c, n.identityAttribute)
	if err != nil {
		return nil, err
	}
	return node.BoolOutcome(slices.Contains(userAttributeValues(user, node.KeyTerms+"/"+termsVersionField), version)), nil
}
