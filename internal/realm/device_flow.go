package realm

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
)

// GrantTypeDeviceCode is the grant type of the device authorization grant (RFC 8628).
const GrantTypeDeviceCode = "urn:ietf:params:oauth:grant-type:device_code"

// AllowsDeviceFlow reports whether the client may use the device authorization grant.
func (c *Client) AllowsDeviceFlow() bool { return slices.Contains(c.GrantTypes, GrantTypeDeviceCode) }

// DeviceFlowSettings holds the OpenID provider settings for the device authorization grant.
type DeviceFlowSettings struct {
	// Lifetime is how long a device code and its user code are valid.
	Lifetime time.Duration
	// PollInterval is the minimum time between two polls. Zero means no limit.
	PollInterval time.Duration
	// A user code has UserCodeLength characters of UserCodeCharacters.
	UserCodeLength     int
	UserCodeCharacters string
}

// RecommendedUserCodeCharacters is the character set that RFC 8628 section 6.1 recommends. It has
// no lookalike characters, and no vowels that could form words.
const RecommendedUserCodeCharacters = "BCDFGHJKLMNPQRSTVWXZ"

// defaultDeviceFlow returns AM's default settings.
func defaultDeviceFlow() DeviceFlowSettings {
	return DeviceFlowSettings{
		Lifetime: 5 * time.Minute, PollInterval: 5 * time.Second,
		UserCodeLength: 8, UserCodeCharacters: "234567ACDEFGHJKLMNPQRSTWXYZabcdefhijkmnopqrstwxyz",
	}
}

// minUserCodeCharacters is the size of the smallest character set: the digits.
const minUserCodeCharacters = 10

// CheckUserCodeCharacters returns an error if set cannot be the character set of user codes.
func CheckUserCodeCharacters(set string) error {
	switch {
	case strings.ContainsFunc(set, func(c rune) bool { return isUserCodeSeparator(c) || !unicode.IsPrint(c) }):
		return errors.New("user codes cannot contain spaces, hyphens or invisible characters: remove them from the set")
	case len(distinctRunes(set)) < minUserCodeCharacters:
		return fmt.Errorf("user codes would be easy to guess: list at least %d different characters", minUserCodeCharacters)
	}
	return nil
}

func isUserCodeSeparator(c rune) bool { return unicode.IsSpace(c) || unicode.Is(unicode.Pd, c) }

func distinctRunes(s string) []rune { return slices.Compact(slices.Sorted(slices.Values([]rune(s)))) }

// UserCodeAlphabet returns the distinct characters of user codes.
func (s DeviceFlowSettings) UserCodeAlphabet() []rune { return distinctRunes(s.UserCodeCharacters) }

// NormalizeUserCode returns the user code that a user meant to enter. It drops spaces and hyphens,
// and corrects the case of each letter that the character set has only in the other case.
func (s DeviceFlowSettings) NormalizeUserCode(entered string) string {
	return strings.Map(func(c rune) rune {
		if isUserCodeSeparator(c) {
			return -1
		}
		for _, candidate := range [...]rune{c, unicode.ToUpper(c), unicode.ToLower(c)} {
			if strings.ContainsRune(s.UserCodeCharacters, candidate) {
				return candidate
			}
		}
		return c
	}, entered)
}
