package userstore

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// overlayAttributes returns the attributes that are stored in an LDAP user's local record if the LDAP
// directory does not accept them.
func overlayAttributes() []string {
	return append([]string{
		string(factor.OATH), string(factor.WebAuthn), string(factor.Push), string(factor.Bound), string(factor.Profiles),
		factor.OATH.ChoiceAttribute(), factor.WebAuthn.ChoiceAttribute(), factor.Push.ChoiceAttribute(), identity.AttributeQuestions,
	}, identity.LinkAttributes()...)
}

// overlayName returns the spelling of an attribute in overlayAttributes, or "" for other attributes.
func overlayName(attribute string) string {
	for _, name := range overlayAttributes() {
		if strings.EqualFold(name, attribute) {
			return name
		}
	}
	return ""
}

// overlay is the difference between an attribute's values in an LDAP entry and the values that
// Sojourn uses. It lets Sojourn add, update and remove devices without writing to the directory.
type overlay struct {
	// values are the added values, and the updated copies of the entry's values.
	values []string
	// hidden lists the keys (valueKey) of the entry's values that were removed or updated.
	hidden []string
}

// hiddenPrefix starts the name of the attribute in an LDAP user's local record that lists the removed
// or updated LDAP values (overlay.hidden).
const hiddenPrefix = "sojournHidden-"

func readOverlay(record identity.Identity, attribute string) overlay {
	return overlay{values: record.Attributes[attribute], hidden: record.Attributes[hiddenPrefix+attribute]}
}

// addTo encodes the local override o of the named LDAP attribute, and adds it to attributes, which will
// be written to the user's local record.
func (o overlay) addTo(attributes map[string][]string, attribute string) {
	attributes[attribute], attributes[hiddenPrefix+attribute] = o.values, o.hidden
}

func (o overlay) isEmpty() bool { return len(o.values) == 0 && len(o.hidden) == 0 }

// apply returns the values to use, given the values in the LDAP entry. An updated copy counts only
// while the entry still has the original, so that deleting a device in the directory removes it.
func (o overlay) apply(inEntry []string) (values []string) {
	entryKeys, ownKeys := valueKeys(inEntry), valueKeys(o.values)
	for i, value := range inEntry {
		if !slices.Contains(o.hidden, entryKeys[i]) && !slices.Contains(ownKeys, entryKeys[i]) {
			values = append(values, value)
		}
	}
	for i, value := range o.values {
		if !slices.Contains(o.hidden, ownKeys[i]) || slices.Contains(entryKeys, ownKeys[i]) {
			values = append(values, value)
		}
	}
	return values
}

// update returns the local override (overlay) that turns the values in the LDAP entry into the wanted
// values. A removed value stays hidden even while the entry lacks it, because a replica of the
// directory may still have it.
func (o overlay) update(inEntry, wanted []string) (next overlay) {
	wantedKeys := valueKeys(wanted)
	for _, key := range o.hidden {
		if !slices.Contains(wantedKeys, key) {
			next.hidden = append(next.hidden, key)
		}
	}
	for _, value := range inEntry {
		if key := valueKey(value); !slices.Contains(wanted, value) && !slices.Contains(next.hidden, key) {
			next.hidden = append(next.hidden, key)
		}
	}
	for _, value := range wanted {
		if !slices.Contains(inEntry, value) || slices.Contains(next.hidden, valueKey(value)) {
			next.values = append(next.values, value)
		}
	}
	return next
}

// valueKey returns a hash that identifies one value of an LDAP attribute that can be overridden
// locally. The key of a device does not change when the device is used or renamed.
func valueKey(value string) string {
	devices, _ := factor.Credentials([]string{value})
	for credential := range devices {
		value = credential
	}
	sum := sha256.Sum256([]byte(value))
	return hex.EncodeToString(sum[:16])
}

func valueKeys(values []string) []string {
	keys := make([]string, len(values))
	for i, value := range values {
		keys[i] = valueKey(value)
	}
	return keys
}
