package factor

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"sojourn/internal/users/identity"
)

// A recovery code has 16 of 32 letters, 80 bits: what is stored of it needs no slow hash.
const (
	recoveryCodes  = 10
	codeLetters    = 16
	codeAlphabet   = "abcdefghijkmnpqrstuvwxyz23456789"
	receiptOfACode = "used "
	receiptOfLogin = "code "
)

// NewRecoveryCodes draws codes for a device, and returns them as the user gets them. The
// device keeps their hashes.
func (d *Device) NewRecoveryCodes(random io.Reader) ([]string, error) {
	drawn := make([]byte, recoveryCodes*codeLetters)
	if _, err := io.ReadFull(random, drawn); err != nil {
		return nil, fmt.Errorf("generate recovery codes: %w", err)
	}
	for i, b := range drawn {
		drawn[i] = codeAlphabet[int(b)%len(codeAlphabet)]
	}
	var codes []string
	for code := range slices.Chunk(drawn, codeLetters) {
		codes = append(codes, string(code))
	}
	d.setRecoveryCodes(codes)
	return codes, nil
}

func (d *Device) setRecoveryCodes(codes []string) {
	d.RecoveryCodes = nil
	for _, code := range codes {
		d.RecoveryCodes = append(d.RecoveryCodes, short(d.UUID, code))
	}
}

// isReceipt reports whether a stored entry is the receipt of a used code.
func isReceipt(entry string) bool { return strings.Contains(entry, " ") }

// An account has one list of recovery codes: those of all its devices. They are stored in the devices,
// where AM and earlier releases look for them.

// ReplaceRecoveryCodes draws a new list for the account. It returns the codes, and the attributes to
// store. Every device gets the list, so that it outlasts the removal of any one of them.
func ReplaceRecoveryCodes(who identity.Identity, random io.Reader) (codes []string, attributes map[string][]string, err error) {
	if codes, err = new(Device).NewRecoveryCodes(random); err != nil {
		return nil, nil, err
	}
	attributes, err = editRecoveryDevices(who, func(d *Device) bool {
		d.setRecoveryCodes(codes)
		return true
	})
	return codes, attributes, err
}

// UseAccountRecoveryCode uses up a code of any of the account's devices. It returns whether the code is
// valid, and the attributes to store. A repeated attempt is valid again and has nothing to store.
func UseAccountRecoveryCode(who identity.Identity, code, attempt string) (valid bool, attributes map[string][]string, err error) {
	attributes, err = editRecoveryDevices(who, func(d *Device) bool {
		used, changed := d.UseRecoveryCode(code, attempt)
		valid = valid || used
		return changed
	})
	return valid, attributes, err
}

// editRecoveryDevices calls edit for each readable device that can have recovery codes, and returns
// the attributes in which edit changed a device.
func editRecoveryDevices(who identity.Identity, edit func(*Device) (changed bool)) (map[string][]string, error) {
	attributes := map[string][]string{}
	for _, kind := range [...]Kind{OATH, WebAuthn, Push} {
		stored := slices.Clone(who.Attributes[string(kind)])
		for i, text := range stored {
			if d, ok := read(text); ok && edit(&d) {
				edited, err := json.Marshal(d)
				if err != nil {
					return nil, err
				}
				stored[i], attributes[string(kind)] = string(edited), stored
			}
		}
	}
	return attributes, nil
}

// UseRecoveryCode uses a code up, which leaves a receipt for an attempt. It is again true for
// the same attempt, and changed says whether the device is to be stored.
func (d *Device) UseRecoveryCode(code, attempt string) (used, changed bool) {
	typed := strings.TrimSpace(code)
	code = Typed(strings.ToLower(code))
	receipt := receiptOfACode + short(attempt, code)
	if slices.Contains(d.RecoveryCodes, receipt) {
		return true, false
	}
	at := slices.Index(d.RecoveryCodes, short(d.UUID, code))
	if at < 0 && typed != "" && len(typed) <= clearLetters { // else it could be a hash
		at = slices.Index(d.RecoveryCodes, typed)
	}
	if at < 0 {
		return false, false
	}
	d.RecoveryCodes = slices.Clone(d.RecoveryCodes)
	d.RecoveryCodes[at] = receipt
	return true, true
}

// clearLetters is how long a code is at most that an AM keeps as it is.
const clearLetters = 16

// short is a hash of texts in 43 characters.
func short(texts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(texts, "\x00")))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}
