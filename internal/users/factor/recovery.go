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

// A recovery code has 16 characters from an alphabet of 32, which is 80 bits, so a fast hash is
// enough to protect it. A receipt is a stored entry that records which request used a code.
const (
	recoveryCodeCount     = 10
	recoveryCodeLength    = 16
	recoveryCodeAlphabet  = "abcdefghijkmnpqrstuvwxyz23456789"
	recoveryReceiptPrefix = "used "
	otpReceiptPrefix      = "code "
)

// NewRecoveryCodes generates recovery codes and returns them in plaintext. It replaces the device's
// codes with their hashes.
func (d *Device) NewRecoveryCodes(random io.Reader) ([]string, error) {
	buf := make([]byte, recoveryCodeCount*recoveryCodeLength)
	if _, err := io.ReadFull(random, buf); err != nil {
		return nil, fmt.Errorf("generate recovery codes: %w", err)
	}
	for i, b := range buf {
		buf[i] = recoveryCodeAlphabet[int(b)%len(recoveryCodeAlphabet)]
	}
	var codes []string
	for code := range slices.Chunk(buf, recoveryCodeLength) {
		codes = append(codes, string(code))
	}
	d.setRecoveryCodes(codes)
	return codes, nil
}

// setRecoveryCodes replaces the device's recovery codes with the hashes of the given plaintext
// codes.
func (d *Device) setRecoveryCodes(codes []string) {
	d.RecoveryCodes = nil
	for _, code := range codes {
		d.RecoveryCodes = append(d.RecoveryCodes, hashStrings(d.UUID, code))
	}
}

// isReceipt reports whether a stored entry is the receipt of a used code.
func isReceipt(entry string) bool { return strings.Contains(entry, " ") }

// An account has one list of recovery codes, which consists of the codes of all its devices. The
// codes are stored in the devices, where AM and older releases expect them.

// ReplaceRecoveryCodes generates new recovery codes for the account. It returns the codes and the
// attributes to store. Every device gets the same codes, so that they survive the removal of any
// one device.
func ReplaceRecoveryCodes(user identity.Identity, random io.Reader) (codes []string, attributes map[string][]string, err error) {
	if codes, err = new(Device).NewRecoveryCodes(random); err != nil {
		return nil, nil, err
	}
	attributes, err = editRecoveryDevices(user, func(d *Device) bool {
		d.setRecoveryCodes(codes)
		return true
	})
	return codes, attributes, err
}

// UseAccountRecoveryCode consumes a recovery code of any of the account's devices. It returns
// whether the code is valid, and the attributes to store. A retry with the same attemptID is valid
// again and has nothing to store.
func UseAccountRecoveryCode(user identity.Identity, code, attemptID string) (valid bool, attributes map[string][]string, err error) {
	attributes, err = editRecoveryDevices(user, func(d *Device) bool {
		used, changed := d.UseRecoveryCode(code, attemptID)
		valid = valid || used
		return changed
	})
	return valid, attributes, err
}

// editRecoveryDevices calls edit for each of the user's OATH, WebAuthn and push devices, the kinds
// that have recovery codes. It returns the new values of the user attributes in which edit changed
// a device. Devices that cannot be parsed are skipped.
func editRecoveryDevices(user identity.Identity, edit func(*Device) (changed bool)) (map[string][]string, error) {
	attributes := map[string][]string{}
	for _, kind := range [...]Kind{OATH, WebAuthn, Push} {
		stored := slices.Clone(user.Attributes[string(kind)])
		for i, value := range stored {
			if d, ok := parseDevice(value); ok && edit(&d) {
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

// UseRecoveryCode verifies a recovery code and consumes it. The stored code is replaced with a hash
// of the code and attemptID, so that only a retry with the same attemptID can use it again. If
// changed is true, the caller must store the device.
func (d *Device) UseRecoveryCode(code, attemptID string) (valid, changed bool) {
	typed := strings.TrimSpace(code)
	code = NormalizeCode(strings.ToLower(code))
	receipt := recoveryReceiptPrefix + hashStrings(attemptID, code)
	if slices.Contains(d.RecoveryCodes, receipt) {
		return true, false
	}
	index := slices.Index(d.RecoveryCodes, hashStrings(d.UUID, code))
	if index < 0 && typed != "" && len(typed) <= maxPlaintextCodeLength { // match AM's plaintext codes; the length limit stops a stored hash from working as a code
		index = slices.Index(d.RecoveryCodes, typed)
	}
	if index < 0 {
		return false, false
	}
	d.RecoveryCodes = slices.Clone(d.RecoveryCodes)
	d.RecoveryCodes[index] = receipt
	return true, true
}

// maxPlaintextCodeLength is the maximum length of the recovery codes that AM stores unhashed.
const maxPlaintextCodeLength = 16

// hashStrings returns the SHA-256 hash of the NUL-separated parts, as 43 characters of base64url.
func hashStrings(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}
