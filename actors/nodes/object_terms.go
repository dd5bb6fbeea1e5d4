package nodes

import (
	"errors"
	"slices"

	"sojourn/actors/callback"
	"sojourn/actors/node"
)

// acceptTerms shows the realm's terms and conditions until they are accepted. What was
// accepted is stored with the user by the nodes that store a managed object.
type acceptTerms struct{}

// keyVersion is the state key of the terms that the client was shown.
const keyVersion = "termsVersion"

// The type is not Pure: a start that is made anew could be one with other terms than those
// that were shown.
func acceptTermsType() node.Type {
	return node.Type{
		Name:  "AcceptTermsAndConditionsNode",
		Title: "Accept Terms and Conditions",
		Help:  describeAcceptTerms(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(keyVersion)
			return acceptTerms{}, nil
		},
	}
}

func describeAcceptTerms() node.Help {
	return node.Help{
		Category: node.CategoryProfile,
		Purpose: "Shows the terms and conditions from the realm settings `terms.version` and `terms.texts`, and continues when the user accepts them. " +
			"A later Create Object or Patch Object node records that the user accepted the terms. " +
			"If the realm has no terms and conditions configured, the login stops with an error.",
	}
}

func (acceptTerms) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		accepted, err := c.Answer(0).Bool(0)
		if err != nil {
			return nil, err
		}
		if accepted {
			c.State.PutShared(node.KeyTerms, map[string]any{
				termsVersion: c.State.GetString(keyVersion),
				termsDate:    c.Now.UTC().Format("2006-01-02T15:04:05.000Z"),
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
	c.State.PutShared(keyVersion, terms.Version)
	return node.Ask{Callbacks: []callback.Callback{
		callback.NewTerms(terms.Version, c.Localize(terms.Texts, ""), terms.Date),
	}}, nil
}

// termsDecision asks whether the user has accepted the terms that are in force.
type termsDecision struct{ attribute string }

func termsDecisionType() node.Type {
	return node.Type{
		Name:  "TermsAndConditionsDecisionNode",
		Title: "Terms and Conditions Decision",
		Help:  describeTermsDecision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			return termsDecision{identityAttribute(c, "userName")}, nil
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

func (n termsDecision) Process(c *node.Context) (node.Action, error) {
	version := c.Settings.Terms.Version
	if version == "" {
		return node.Goto(node.True), nil
	}
	who, err := findIdentified(c, n.attribute)
	if err != nil {
		return nil, err
	}
	return node.BoolOutcome(slices.Contains(valuesOf(who, node.KeyTerms+"/"+termsVersion), version)), nil
}
