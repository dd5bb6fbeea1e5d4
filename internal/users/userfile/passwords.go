package userfile

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// Texts for the import report that state how password fields are stored.
const (
	targetHash       = "password hash"
	targetMustChange = "password must be changed"
)

// passwordChangeKind returns mustChangeField for the name of a field that forces a password change,
// and plainField for all others.
func passwordChangeKind(n fieldName) fieldKind {
	isListed := slices.Contains([]string{"pwdreset", "passwordexpired", "pwdlastset", "shadowlastchange", "passwordresetrequired", "passwordtemporary"}, n.key)
	forcesChange := n.mentionsPassword() && n.contains("chang", "ändern", "änderung", "cambi", "reset") &&
		n.contains("must", "force", "require", "need", "next", "logon", "muss", "nächst", "erzwing", "doit", "prochain", "debe", "próxim")
	if isListed || forcesChange || n.key == "passwortandern" || n.key == "kennwortandern" || n.key == "changepassword" {
		return mustChangeField
	}
	return plainField
}

func (u *entry) decodeMustChange(f field, name fieldName) {
	must := f.isTruthy()
	switch name.key {
	case "pwdlastset", "shadowlastchange": // a time, of which zero forces a change
		must = slices.Equal(f.values, []string{"0"})
	case "pwdreset":
		u.setAttribute(identity.AttributeReset, "FALSE") // decodeForeign replaces the value if any field forces a change
	}
	u.mustChangePassword = u.mustChangePassword || must
	u.store(f, targetMustChange)
}

// marksTemporaryPassword reports whether the name of a password field describes an initial or temporary
// password.
func (n fieldName) marksTemporaryPassword() bool {
	return n.contains("initial", "temp", "start", "first", "erst", "einmal", "provisoire", "provisional", "inicial", "passwordprofile", "onetime")
}

// decodePassword decodes a field that holds a password or its hash. A password that Sojourn cannot
// use is noted as not imported, unless Options.RejectUnusablePasswords makes the entry invalid.
func (u *entry) decodePassword(f field, name fieldName) error {
	u.passwordLoss = ""
	err := u.decodePasswordField(f, name)
	if err == nil && u.reader.options.RejectUnusablePasswords && u.passwordLoss != "" && u.Hash == "" && !name.marksTemporaryPassword() {
		return fmt.Errorf("cannot use the password: %s; to import the user without it, pass --drop %q", u.passwordLoss, f.name)
	}
	return err
}

func (u *entry) decodePasswordField(f field, name fieldName) error {
	if f.isObject() {
		return u.decodePasswordObject(f, name)
	}
	if !f.isText() {
		u.losePassword(f, "it is not text")
		return nil
	}
	isTemporary := name.marksTemporaryPassword()
	var err error
	for _, value := range f.values {
		if yes, isBool := parseBool(value); isBool && isTemporary { // a flag such as "Temporary password: yes"
			u.mustChangePassword = u.mustChangePassword || yes
			u.store(f, targetMustChange)
			continue
		}
		err = errors.Join(err, u.decodePasswordText(f, value))
		u.mustChangePassword = u.mustChangePassword || isTemporary && u.Hash != ""
	}
	return err
}

// decodePasswordText decodes one password hash, plaintext password or placeholder.
func (u *entry) decodePasswordText(f field, value string) error {
	bare := value
	if crypt := "{CRYPT}"; len(value) > len(crypt) && strings.EqualFold(value[:len(crypt)], crypt) {
		bare = value[len(crypt):]
	}
	if locked := strings.TrimLeft(bare, "!"); locked != bare && looksLikeSecret(locked) { // "passwd --lock" puts "!" before the hash
		u.disableIf(f, true)
		value, bare = locked, locked
	}
	// Unix and Django mark an account without a password with "!" or "*". Google masks the password.
	isMarked := strings.HasPrefix(bare, "!") || strings.HasPrefix(bare, "*")
	if strings.Trim(bare, "*!•xX") == "" || isMarked && (bare != value || !u.reader.options.PlaintextPasswords || len(bare) > 40) {
		u.leaveOut(f, "a placeholder: the file has no password for the user")
		return nil
	}
	if u.hashFunction != "" && !looksLikeSecret(value) {
		return u.setHash(f, ldapDigest(u.hashFunction, value, "hex"))
	}
	if looksLikeSecret(value) || looksLikeDigest(value) || strings.HasPrefix(value, "{") || u.reader.report.Format == formatHtpasswd ||
		strings.Contains(strings.ToLower(f.name), "hash") || password.Check(identity.Hash(value)) == nil {
		return u.setHash(f, identity.Hash(value))
	}
	u.setPlaintext(f, value)
	return nil
}

// setPlaintext accepts a password that is not hashed, if the operator allows that. Other people may
// have seen the password in the file, so the user must change it.
func (u *entry) setPlaintext(f field, value string) {
	switch {
	case !u.reader.options.PlaintextPasswords:
		u.losePassword(f, "it is not hashed, and --plaintext-passwords is not set")
	case u.Hash != "", u.Password != "":
		u.leaveOut(f, "the entry has another password")
	default:
		u.Password, u.mustChangePassword = identity.Secret(value), true
		u.store(f, "temporary password")
	}
}

// setHash sets the user's password hash, or notes that it cannot be verified. It fails if the entry
// already has a different hash.
func (u *entry) setHash(f field, hash identity.Hash) error {
	canonical, err := password.Canonical(hash)
	switch {
	case err != nil && !strings.ContainsAny(string(hash), "${"):
		u.losePassword(f, "the hash function is unknown or not supported")
	case err != nil:
		u.losePassword(f, strings.TrimSuffix(err.Error(), "; set a new password for this user"))
	case u.Hash != "" && u.Hash != canonical:
		return errors.New("conflicts with another password in this entry")
	default:
		u.Hash, u.Password = canonical, ""
		u.store(f, targetHash)
	}
	return nil
}

// losePassword records that the user's password cannot be imported.
func (u *entry) losePassword(f field, reason string) {
	u.passwordLoss = reason
	u.leaveOut(f, reason)
	u.noteNotImported("the password: " + reason)
}

// ldapDigest returns an unsalted digest, given in hexadecimal or base64, in the format of LDAP. It
// returns "" if the function or the encoding is unknown.
func ldapDigest(function, digest, encoding string) identity.Hash {
	scheme := map[string]string{"md5": "MD5", "sha1": "SHA", "sha256": "SHA256", "sha512": "SHA512"}[foldName(function)]
	if raw, err := hex.DecodeString(digest); err == nil && encoding == "hex" {
		digest, encoding = base64.StdEncoding.EncodeToString(raw), "base64"
	}
	if scheme == "" || encoding != "base64" {
		return ""
	}
	return identity.Hash("{" + scheme + "}" + digest)
}

// decodePasswordObject decodes the objects in which Auth0, Okta, Ory Kratos and Microsoft Graph
// describe a password.
func (u *entry) decodePasswordObject(f field, name fieldName) error {
	if name.key == "passwordprofile" {
		return u.decodeObject(f)
	}
	var object struct {
		Crypto           json.RawMessage `json:"$crypto"`
		Algorithm, Value string
		Salt             json.RawMessage
		Hash             struct {
			Algorithm, Value, Encoding, Salt string
			WorkFactor                       int
		}
		Config struct {
			HashedPassword string `json:"hashed_password"`
		}
	}
	_ = json.Unmarshal(f.raw, &object) // an object of another form ends in the last case
	switch hash := object.Hash; {
	case object.Crypto != nil:
		u.losePassword(f, "it is encrypted ($crypto); export its hash instead")
	case object.Config.HashedPassword != "":
		return u.setHash(f, identity.Hash(object.Config.HashedPassword))
	case hash.Algorithm == "BCRYPT":
		return u.setHash(f, identity.Hash(fmt.Sprintf("$2b$%02d$%s%s", hash.WorkFactor, hash.Salt, hash.Value)))
	case hash.Value != "" && (object.Salt != nil || hash.Salt != ""):
		u.losePassword(f, "hashes with a separate salt are not supported")
	case looksLikeSecret(hash.Value):
		return u.setHash(f, identity.Hash(hash.Value))
	case hash.Value != "":
		return u.setHash(f, ldapDigest(cmp.Or(object.Algorithm, hash.Algorithm), hash.Value, cmp.Or(hash.Encoding, "base64")))
	case object.Value != "":
		return u.decodePasswordText(f, object.Value)
	default:
		u.losePassword(f, "the file does not contain its hash")
		u.passwordLoss = "" // the entry has no password that could be rejected
	}
	return nil
}
