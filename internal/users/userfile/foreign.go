package userfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"sojourn/internal/users/identity"
)

// Details of a FieldUse.
const (
	targetUsername = "user name"
	reasonDropped  = "dropped on request"
	reasonMetadata = "internal to the system that wrote the file"
)

// maxNesting limits how deep the decoder descends into the objects of an entry.
const maxNesting = 8

// entry accumulates a user while the fields of an entry are decoded.
type entry struct {
	decoded
	reader *Reader
	// isOwnTable is true for a row of a table that follows the conventions of Sojourn's CSV export.
	isOwnTable bool
	depth      int
	values     map[[2]string]bool // the pairs of attribute and value that the user has

	nameRank int // usernameRank of nameFrom, the field with the username
	nameUse  int // position in uses at which to list that field
	nameFrom field

	namedStatus       identity.Status // the status from a field with a value such as "active" or "suspended"
	enabled, disabled bool            // whether any field, such as a boolean flag, enables or disables the account

	emailVerified, emailUnverified bool
	mustChangePassword             bool
	passwordLoss                   string              // why the password field that is being decoded is unusable
	hashFunction                   string              // names the function of a bare digest in the password field
	groups                         map[string][]string // the groups as the file names them, by the attribute that will list them
	// claimedFactors names the fields that say that the user has a second factor. lostFactors names
	// the second factors that the entry has and that Sojourn cannot use.
	claimedFactors, lostFactors []string
	needsMFA                    bool
}

func (r *Reader) newEntry() *entry {
	return &entry{reader: r, values: map[[2]string]bool{}, groups: map[string][]string{}}
}

// decodeForeign converts an entry in another system's format to a user. The account is inactive if
// any field disables it or it has expired.
func (u *entry) decodeForeign(fields []field) (decoded, error) {
	for _, f := range fields {
		if u.reader.parseName(f.name).kind == hashFunctionField {
			u.hashFunction = strings.Join(f.values, "")
		}
	}
	if err := u.decodeFields(fields); err != nil {
		return decoded{}, err
	}
	if err := u.finishName(); err != nil {
		return decoded{}, err
	}
	switch {
	case u.disabled:
		u.Status = identity.Inactive
	case u.namedStatus != "":
		u.Status = u.namedStatus
	case u.enabled:
		u.Status = identity.Active
	}
	u.finishEmail()
	if u.mustChangePassword {
		u.setAttribute(identity.AttributeReset, "TRUE")
	}
	if err := errors.Join(u.finishFactors(), u.finishGroups()); err != nil {
		return decoded{}, err
	}
	if !u.isOwnTable && u.reader.report.Format != formatHtpasswd {
		u.reader.hasForeignUsers = true
		if u.Hash == "" && u.Password == "" && len(u.Attributes[identity.AttributeEmail]) == 0 && len(u.Links()) == 0 && u.Status != identity.Inactive {
			u.warn("the file gives some users neither a password nor an email address, so they cannot reset their password: set one, or map a field to email")
		}
	}
	return u.decoded, nil
}

// finishEmail records whether the user's email addresses are verified, if the entry has that field.
func (u *entry) finishEmail() {
	switch addresses := u.Attributes[identity.AttributeEmail]; {
	case u.emailUnverified && len(addresses) > 0:
		u.setAttribute(identity.AttributeUnverifiedEmail, addresses...)
	case u.emailVerified && len(addresses) > 0:
		u.setAttribute(identity.AttributeUnverifiedEmail)
	case u.emailVerified, u.emailUnverified:
		u.noteNotImported("whether the email address is verified, because the entry has no address")
	}
}

// decodeFields decodes each field under its own name, or under the names that the operator mapped
// it to.
func (u *entry) decodeFields(fields []field) error {
	isOwnExport := u.isOwnTable && slices.ContainsFunc(fields, func(f field) bool { return f.name == identity.AttributeID })
	for _, f := range fields {
		name := u.reader.parseName(f.name)
		targets, isMapped := u.reader.mapping.find(f.label(), f.name)
		var err error
		switch {
		case !isMapped && !isOwnExport && !f.isEmpty() && name.marksMachine():
			u.leaveOut(f, reasonUserControlled)
			u.noteNotImported(f.name)
		case !isMapped:
			err = u.decodeField(f, name)
		case len(targets) == 0:
			u.leaveOut(f, reasonDropped)
		}
		for _, target := range targets {
			err = errors.Join(err, u.decodeField(f, u.reader.parseName(target).mappedFrom(name)))
		}
		if errors.Is(err, ErrNotUser) {
			return err
		} else if err != nil {
			return fmt.Errorf("%s: %w", f.name, err)
		}
	}
	return nil
}

// decodeField decodes one field of an entry according to the kind of its name.
func (u *entry) decodeField(f field, name fieldName) error {
	if name.coversAllFactors() || name.kind == loginField && strings.HasSuffix(name.key, "deviceprofiles") {
		u.reader.namesFactors = true
	}
	if f.isEmpty() {
		u.leaveOut(f, reasonEmpty)
		return nil
	}
	u.offerUsername(f, name)
	switch name.kind {
	case usernameField:
	case metadataField:
		u.leaveOut(f, reasonMetadata)
	case roleField:
		u.leaveOut(f, "only an administrator or the server sets it")
		if identity.GrantsRole(name.attribute) { // users may have set this attribute themselves in the source system
			u.noteNotImported(f.name)
		}
	case customField:
		u.decodeCustomAttribute(f, name.attribute)
	case groupsField:
		u.decodeGroups(f, name)
	case verifiedField:
		return u.decodeVerified(f)
	case statusField:
		return u.decodeStatusField(f, name)
	case enabledField, disabledField:
		return u.decodeStatusFlag(f, name.kind == enabledField)
	case disabledSinceField:
		u.disableIf(f, f.isTruthy())
	case expiryField:
		return u.decodeExpiry(f, name)
	case plainField:
		return u.decodePlainField(f, name)
	default:
		return u.decodeCredentialField(f, name)
	}
	return nil
}

// decodeCredentialField decodes a field about passwords, second factors or other ways to log in.
func (u *entry) decodeCredentialField(f field, name fieldName) error {
	switch name.kind {
	case loginField:
		u.decodeLoginAttribute(f, loginAttribute(name.attribute))
	case passwordField:
		return u.decodePassword(f, name)
	case hashFunctionField:
		u.store(f, "function of the password hash")
	case mustChangeField:
		u.decodeMustChange(f, name)
	case credentialsField:
		return u.decodeCredentials(f)
	case requiredActionsField:
		u.decodeRequiredActions(f)
	case linksField:
		return u.decodeProviderLinks(f)
	case factorField:
		u.decodeFactor(f, name)
	case mfaRequiredField:
		u.needsMFA = u.needsMFA || f.isTruthy()
		u.store(f, targetMFARequired)
	default:
		u.leaveOut(f, reasonSecretName)
	}
	return nil
}

// offerUsername chooses a field for the username unless the entry has a better field for it.
func (u *entry) offerUsername(f field, name fieldName) {
	if name.usernameRank == 0 || f.isObject() {
		return
	}
	if name.usernameRank == rankEmail {
		addresses := slices.DeleteFunc(u.textOf(f, name.attribute), func(s string) bool { return !identity.MayBeEmail(s) })
		if len(addresses) == 0 {
			return
		}
		f.values = addresses[:1]
	}
	if u.nameRank == 0 || name.usernameRank < u.nameRank {
		u.nameRank, u.nameUse, u.nameFrom = name.usernameRank, len(u.uses), f
	} else if name.kind == usernameField {
		u.leaveOut(f, "another field is the user name")
	}
}

// finishName takes the username from the field that offerUsername chose.
func (u *entry) finishName() (err error) {
	f := u.nameFrom
	switch {
	case u.nameRank == 0:
		return errors.New("no user name or email address: expected a field such as userName, login, uid or email; map any other field to userName")
	case f.unreadable != "":
		return fmt.Errorf("%s: %s", f.name, f.unreadable)
	}
	if u.Name, err = f.single(); err != nil {
		return fmt.Errorf("%s: %w", f.name, err)
	}
	use := FieldUse{Field: f.label(), Use: Stored, Detail: targetUsername}
	if u.nameRank == rankID { // "_id" is otherwise left out as metadata
		u.uses[u.nameUse] = use
	} else {
		u.uses = slices.Insert(u.uses, u.nameUse, use)
	}
	return nil
}

func (u *entry) decodeVerified(f field) error {
	verified, err := decodeFlag(f)
	u.emailVerified, u.emailUnverified = u.emailVerified || verified, u.emailUnverified || !verified
	u.store(f, "whether the email address is verified")
	return err
}

// decodePlainField decodes an ordinary attribute, or an object that wraps the fields of a user.
func (u *entry) decodePlainField(f field, name fieldName) error {
	switch {
	case name.key == "serviceaccountclientid":
		return fmt.Errorf("%w: a Keycloak service account", ErrNotUser)
	case (name.key == "attributes" || name.key == "userattributes") && !f.isText() && f.raw != nil:
		return u.decodeCustomAttributes(f)
	case f.isObject() && slices.Contains([]string{"profile", "traits", "fields", "name"}, name.key):
		return u.decodeObject(f)
	}
	u.decodeAttribute(f, name)
	return nil
}

// decodeObject decodes the fields of a nested object as fields of the user.
func (u *entry) decodeObject(f field) error {
	if u.depth == maxNesting {
		return fmt.Errorf("objects are nested more than %d levels deep", maxNesting)
	}
	fields, err := f.children()
	if err != nil {
		return err
	}
	u.depth++
	defer func() { u.depth-- }()
	return u.decodeFields(fields)
}

func (u *entry) store(f field, target string) {
	u.uses = append(u.uses, FieldUse{Field: f.label(), Use: Stored, Detail: target})
}

func (u *entry) leaveOut(f field, reason string) {
	u.uses = append(u.uses, FieldUse{Field: f.label(), Use: LeftOut, Detail: reason})
}

// noteNotImported adds a description to the list of data that could not be imported.
func (u *entry) noteNotImported(description string) {
	u.NotImported = appendNew(u.NotImported, description)
}

func (u *entry) warn(text string) { u.warnings = appendNew(u.warnings, text) }

// appendNew appends text to a list of findings unless the list has it already or is full.
func appendNew(list []string, text string) []string {
	if len(list) > maxInterpretationItems || slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}
