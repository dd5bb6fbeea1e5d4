package nodes

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"sojourn/actors/node"
)

// profileCompletenessDecision is the node that checks how much of the user's profile is filled in.
type profileCompletenessDecision struct {
	threshold         int // percent
	identityAttribute string
}

func profileCompletenessDecisionType() node.Type {
	return node.Type{
		Name:  "ProfileCompletenessDecisionNode",
		Title: "Profile Completeness Decision",
		Help: node.Help{
			Category: node.CategoryProfile,
			Purpose: "Checks how much of the user's stored profile is filled in, for progressive profiling. " +
				"These attributes count: `" + strings.Join(completenessAttributes(), "`, `") + "`. " +
				"If the account is not found, the login stops with an error.",
			Attributes: map[string]string{
				"threshold":         "A percentage from 0 to 100. The outcome is `true` if a higher percentage of the attributes have a value, or all of them.",
				"identityAttribute": identifiedAttributeHelp,
			},
			Example: []string{"threshold: 50"},
		},
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			n := profileCompletenessDecision{c.Int("threshold", "Profile Completeness Threshold", node.AtLeast(0)), readIdentityAttribute(c, "userName")}
			if n.threshold < 0 || n.threshold > 100 {
				return nil, errors.New("threshold: must be a percentage from 0 to 100")
			}
			return n, nil
		},
	}
}

// completenessAttributes returns the text attributes of the user schema that users can fill in.
func completenessAttributes() (names []string) {
	for _, a := range userSchema() {
		if !a.IsBool && a.Name != attributeStatus {
			names = append(names, a.Name)
		}
	}
	return names
}

// Process takes the outcome "true" if the share of filled attributes is above the threshold, as in
// PingAM. A full profile always passes, so that a threshold of 100 can be met.
func (n profileCompletenessDecision) Process(c *node.Context) (node.Action, error) {
	user, err := findIdentifiedUser(c, n.identityAttribute)
	if err != nil {
		return nil, err
	}
	all, filled := completenessAttributes(), 0
	for _, name := range all {
		if firstAttributeValue(user, name) != "" {
			filled++
		}
	}
	return node.BoolOutcome(filled*100 > n.threshold*len(all) || filled == len(all)), nil
}

// timeSinceDecision is the node that checks the age of the user's account.
type timeSinceDecision struct {
	elapsed           time.Duration
	identityAttribute string
}

func timeSinceDecisionType() node.Type {
	return node.Type{
		Name:  "TimeSinceDecisionNode",
		Title: "Time Since Decision",
		Help: node.Help{
			Category: node.CategoryProfile,
			Purpose: "Checks whether the user's account was created at least a given time ago. " +
				"The outcome is `false` if the creation time is not recorded. If the account is not found, the login stops with an error.",
			Attributes: map[string]string{
				"elapsedTime":       "The minimum age of the account, such as `1 week` or `2 days and 12 hours`. A number without a unit means minutes.",
				"identityAttribute": identifiedAttributeHelp,
			},
			Example: []string{"elapsedTime: 7 days"},
		},
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			text := c.String("elapsedTime", "Elapsed Time", node.Required)
			n := timeSinceDecision{identityAttribute: readIdentityAttribute(c, "userName")}
			var ok bool
			if n.elapsed, ok = parseElapsedTime(text); !ok {
				return nil, fmt.Errorf(`elapsedTime: %.40q is not a duration: use a form such as "90 minutes" or "1 week"`, text)
			}
			return n, nil
		},
	}
}

func (n timeSinceDecision) Process(c *node.Context) (node.Action, error) {
	user, err := findIdentifiedUser(c, n.identityAttribute)
	if err != nil {
		return nil, err
	}
	created, known := user.Created()
	return node.BoolOutcome(known && !c.Now.Before(created.Add(n.elapsed))), nil
}

// parseElapsedTime parses a duration as PingAM writes it: a number of minutes, or amounts with
// units, such as "1 day, 2 hours and 3 minutes". It reports false for anything else, or on overflow.
func parseElapsedTime(text string) (total time.Duration, ok bool) {
	const day = 24 * time.Hour
	units := map[string]time.Duration{
		"s": time.Second, "sec": time.Second, "second": time.Second, "m": time.Minute, "min": time.Minute, "minute": time.Minute,
		"h": time.Hour, "hour": time.Hour, "d": day, "day": day, "week": 7 * day,
	}
	words := strings.Fields(strings.NewReplacer(",", " ", " and ", " ").Replace(strings.ToLower(text)))
	if len(words) == 1 {
		words = append(words, "minutes")
	}
	if len(words) == 0 || len(words)%2 != 0 {
		return 0, false
	}
	for ; len(words) > 0; words = words[2:] {
		unit := units[words[1]]
		if singular := strings.TrimSuffix(words[1], "s"); len(singular) > 1 { // "ms" is not the plural of "m"
			unit = units[singular]
		}
		amount, err := strconv.ParseInt(words[0], 10, 64)
		if err != nil || amount < 0 || unit == 0 || time.Duration(amount) > (math.MaxInt64-total)/unit {
			return 0, false
		}
		total += time.Duration(amount) * unit
	}
	return total, true
}
