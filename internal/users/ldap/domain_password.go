package ldap

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf16"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/users/identity"
)

// unicodePasswordAttribute is the write-only attribute that holds a password in Active Directory.
const unicodePasswordAttribute = "unicodePwd"

// Windows error codes, with which the message of a refused password change starts.
const (
	windowsAccessDenied   = "00000005"
	windowsWrongPassword  = "00000056"
	windowsPolicyViolated = "0000052D"
	windowsLockedOut      = "00000775"
)

// errOldPassword means that Active Directory refused the old password in a password change,
// although it accepted the bind. It accepts binds with the previous password for some minutes.
var errOldPassword = errors.New("the old password is not the current one")

// writeUnicodePassword sets a password in Active Directory (MS-ADTS 3.1.1.3.1.5). With an old
// password, it is a change by the user, to which the whole password policy applies and which needs
// no privileges. Otherwise it is a reset, which needs the right "Reset Password".
func (d *Repository) writeUnicodePassword(ctx context.Context, c *conn, e entry, old, next identity.Secret) error {
	request := ldap.NewModifyRequest(e.dn, nil)
	if old == "" {
		request.Replace(unicodePasswordAttribute, []string{encodeUnicodePassword(next)})
	} else {
		request.Delete(unicodePasswordAttribute, []string{encodeUnicodePassword(old)})
		request.Add(unicodePasswordAttribute, []string{encodeUnicodePassword(next)})
	}
	err := c.do(ctx, d.config.Timeout, func() error { return c.Modify(request) })
	switch windowsCode(err) {
	case windowsPolicyViolated:
		return d.explainPolicyViolation(ctx, c, e, next, old != "")
	case windowsWrongPassword, windowsLockedOut:
		return errOldPassword
	case windowsAccessDenied: // also for "User cannot change password"
		return fmt.Errorf("change a password: %w: %w", identity.ErrReadOnly, err)
	}
	if ldap.IsErrorWithCode(err, ldap.LDAPResultConstraintViolation) { // such as the refusal of a password filter
		return &identity.PasswordPolicyError{}
	}
	return mapWriteError("change a password", err)
}

// windowsCode returns the Windows error code at the start of a server's error message, or "".
func windowsCode(err error) string {
	result, ok := errors.AsType[*ldap.Error](err)
	if !ok || !isServerResult(err) || result.Err == nil {
		return ""
	}
	code, _, _ := strings.Cut(result.Err.Error(), ":")
	return strings.ToUpper(code)
}

// encodeUnicodePassword returns a password in double quotes and in UTF-16LE. Quotes in the password
// are not escaped.
func encodeUnicodePassword(password identity.Secret) string {
	var encoded []byte
	for _, unit := range utf16.Encode([]rune(`"` + string(password) + `"`)) {
		encoded = binary.LittleEndian.AppendUint16(encoded, unit)
	}
	return string(encoded)
}

// explainPolicyViolation returns the error for a password that Active Directory's policy has
// refused. Windows does not report which rule was violated, so the password is compared with the
// policy that applies to the user. If that policy is unreadable, the error names no rule.
func (d *Repository) explainPolicyViolation(ctx context.Context, c *conn, e entry, password identity.Secret, isChange bool) error {
	user, err := d.readEntry(ctx, c, e.dn, anyEntryFilter, resultantPolicyAttribute, "sAMAccountName", "displayName")
	if err != nil {
		return &identity.PasswordPolicyError{}
	}
	policy := e.domain.policy
	if dn := user.GetEqualFoldAttributeValue(resultantPolicyAttribute); dn != "" {
		fineGrained, err := d.readEntry(ctx, c, dn, anyEntryFilter,
			"msDS-MinimumPasswordLength", "msDS-MinimumPasswordAge", "msDS-PasswordHistoryLength", "msDS-PasswordComplexityEnabled")
		if err != nil {
			return &identity.PasswordPolicyError{}
		}
		policy = parseFineGrainedPolicy(fineGrained)
	}
	if !isChange { // a reset is exempt from these rules
		policy.minAge, policy.hasHistory = 0, false
	}
	names := append(strings.FieldsFunc(user.GetEqualFoldAttributeValue("displayName"), func(r rune) bool { return strings.ContainsRune(",.-_ #\t", r) }),
		user.GetEqualFoldAttributeValue("sAMAccountName"))
	return policy.findViolation(string(password), names, time.Since(e.user.Directory.PasswordChanged))
}

// passwordPolicy holds the rules of Active Directory for new passwords.
type passwordPolicy struct {
	minLength             int
	minAge                time.Duration
	isComplex, hasHistory bool
}

func parsePasswordPolicy(domainHead *ldap.Entry) passwordPolicy {
	const complexityFlag = 1 // DOMAIN_PASSWORD_COMPLEX
	return passwordPolicy{
		minLength: int(intValue(domainHead, "minPwdLength")), minAge: parseInterval(intValue(domainHead, "minPwdAge")),
		isComplex: intValue(domainHead, "pwdProperties")&complexityFlag != 0, hasHistory: intValue(domainHead, "pwdHistoryLength") > 0,
	}
}

func parseFineGrainedPolicy(e *ldap.Entry) passwordPolicy {
	return passwordPolicy{
		minLength: int(intValue(e, "msDS-MinimumPasswordLength")), minAge: parseInterval(intValue(e, "msDS-MinimumPasswordAge")),
		isComplex: e.GetEqualFoldAttributeValue("msDS-PasswordComplexityEnabled") == "TRUE", hasHistory: intValue(e, "msDS-PasswordHistoryLength") > 0,
	}
}

// findViolation returns the rule that most likely caused the refusal of a password. names are the
// account name and the parts of the display name, and age is the age of the current password.
func (p passwordPolicy) findViolation(password string, names []string, age time.Duration) *identity.PasswordPolicyError {
	switch {
	case p.minAge > 0 && age < p.minAge: // first, because no other password would be accepted either
		return &identity.PasswordPolicyError{Rule: identity.PasswordMinAge}
	case len(utf16.Encode([]rune(password))) < p.minLength:
		return &identity.PasswordPolicyError{Rule: identity.PasswordMinLength, MinLength: p.minLength}
	case p.isComplex && !isComplexPassword(password, names):
		return &identity.PasswordPolicyError{Rule: identity.PasswordComplexity}
	case p.hasHistory:
		return &identity.PasswordPolicyError{Rule: identity.PasswordHistory}
	}
	return &identity.PasswordPolicyError{}
}

// isComplexPassword reports whether a password meets Windows's complexity rule: it has characters
// of three categories, and contains none of the names that have at least three characters.
func isComplexPassword(password string, names []string) bool {
	isCaseless := func(r rune) bool { return unicode.IsLetter(r) && !unicode.IsUpper(r) && !unicode.IsLower(r) }
	isSymbol := func(r rune) bool { return r <= unicode.MaxASCII && (unicode.IsPunct(r) || unicode.IsSymbol(r)) }
	categories := 0
	for _, isInCategory := range []func(rune) bool{unicode.IsUpper, unicode.IsLower, unicode.IsDigit, isSymbol, isCaseless} {
		if strings.ContainsFunc(password, isInCategory) {
			categories++
		}
	}
	return categories >= 3 && !slices.ContainsFunc(names, func(name string) bool {
		return len([]rune(name)) >= 3 && strings.Contains(strings.ToLower(password), strings.ToLower(name))
	})
}
