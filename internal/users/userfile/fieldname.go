package userfile

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// fieldKind is the meaning of a field in an import file, as inferred from the field's name.
type fieldKind int

const (
	plainField    fieldKind = iota // an ordinary attribute
	customField                    // "attributes.NAME": the attribute NAME, whatever that name means elsewhere
	usernameField                  // holds only the username
	metadataField                  // internal to the system that wrote the file
	roleField                      // would grant a role, or is written only by the server
	loginField                     // an attribute that Sojourn reads at login, such as a user's devices
	groupsField
	verifiedField
	statusField
	enabledField
	disabledField
	disabledSinceField
	expiryField
	passwordField
	hashFunctionField
	mustChangeField
	secretField
	credentialsField
	requiredActionsField
	linksField
	factorField
	mfaRequiredField
)

// customPrefix marks a column as an ordinary attribute.
const customPrefix = "attributes."

// fieldName is the meaning of a field's name.
type fieldName struct {
	kind fieldKind
	// attribute is the name under which the field is stored if it is an attribute. isCommon is true
	// if Sojourn gives that attribute a meaning.
	attribute string
	isCommon  bool
	key       string   // see normalizeFieldName
	words     []string // normalized like key
	// usernameRank is positive if the field can hold the username. If an entry has several such
	// fields, the one with the lowest rank is used.
	usernameRank int
	// isMapped is true if the operator chose this name for the field. holdsPassword is true if the
	// field's own name says that it holds a password.
	isMapped, holdsPassword bool
}

// The ranks of fields that hold the username.
const (
	rankMapped = iota + 1
	rankOwn
	rankUsername
	rankLogin
	rankUID
	rankWindows
	rankPrincipal
	rankEmail
	rankUserID
	rankID
)

// maxCachedNames limits the field names whose meaning a Reader retains.
const maxCachedNames = 4096

// parseName calls parseFieldName and caches the result, because every entry repeats the same names.
func (r *Reader) parseName(label string) fieldName {
	name, cached := r.names[label]
	if !cached {
		name = parseFieldName(label)
		if len(r.names) < maxCachedNames {
			r.names[label] = name
		}
	}
	return name
}

// canNameUser reports whether a field, under the operator's mapping, can hold the username.
func (r *Reader) canNameUser(label string) bool {
	targets, isMapped := r.mapping.targets[mappingKey(label)]
	if !isMapped {
		return r.parseName(label).usernameRank > 0
	}
	return slices.ContainsFunc(targets, func(target string) bool { return r.parseName(target).usernameRank > 0 })
}

// mappedFrom returns n marked as the target of the operator's field mapping. The argument original is
// the field's own name in the file.
func (n fieldName) mappedFrom(original fieldName) fieldName {
	n.isMapped, n.holdsPassword = true, original.kind == passwordField
	if n.kind == usernameField {
		n.usernameRank = rankMapped
	}
	return n
}

// parseFieldName determines the meaning of a field from its name.
func parseFieldName(label string) fieldName {
	if attribute, ok := strings.CutPrefix(label, customPrefix); ok && attribute != "" {
		return fieldName{kind: customField, attribute: attribute}
	}
	bare, isEntraTemplate := stripNotes(label)
	n := fieldName{attribute: bare, key: normalizeFieldName(bare), words: splitWords(bare)}
	if stored, known := identity.StoredAttributeName(n.key); known {
		n.attribute, n.isCommon = stored, true
	}
	n.usernameRank = usernameRank(label, n)
	n.kind = n.classify()
	if isEntraTemplate && n.key == "accountenabled" { // the column is "Block sign in (Yes/No) [accountEnabled]"
		n.kind = disabledField
	}
	return n
}

// stripNotes removes the decoration that some systems add to a column name: Google's "[Required]"
// and Okta's "user." prefix. For a column of Entra's template, such as "First name [givenName]",
// it returns the part in brackets, which is the same in every language.
func stripNotes(label string) (bare string, isEntraTemplate bool) {
	for _, prefix := range []string{"user.", "profile."} {
		if rest, ok := strings.CutPrefix(label, prefix); ok && rest != "" {
			label = rest
		}
	}
	before, rest, opened := strings.Cut(label, "[")
	note, _, closed := strings.Cut(rest, "]")
	if before = strings.TrimSpace(before); !opened || !closed || before == "" || strings.Trim(note, "0123456789") == "" {
		return label, false
	}
	properties := []string{
		"displayName", "userPrincipalName", "passwordProfile", "accountEnabled", "givenName", "surname", "jobTitle", "department", "usageLocation",
		"streetAddress", "state", "country", "physicalDeliveryOfficeName", "city", "postalCode", "telephoneNumber", "mobile", "mail", "mailNickname",
	}
	if i := slices.IndexFunc(properties, func(property string) bool { return foldName(property) == foldName(note) }); i >= 0 {
		return properties[i], true
	}
	return before, false
}

// normalizeFieldName reduces a field name to lower-case letters and digits, so that different
// spellings compare equal. It removes accents, and translates known names to English.
func normalizeFieldName(name string) string { return translateToEnglish(foldName(name)) }

// foldName returns the letters and digits of name in lower case and without accents.
func foldName(name string) string { return identity.FoldAttributeName(norm.NFD.String(name)) }

// splitWords splits a name at punctuation and before capitals, and normalizes each word.
func splitWords(name string) []string {
	var spaced strings.Builder
	letters := []rune(norm.NFC.String(name))
	for i, r := range letters {
		startsWord := i > 0 && unicode.IsUpper(r) && (unicode.IsLower(letters[i-1]) || i+1 < len(letters) && unicode.IsLower(letters[i+1]))
		if startsWord {
			spaced.WriteByte(' ')
		}
		spaced.WriteRune(r)
	}
	words := strings.FieldsFunc(spaced.String(), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	for i, word := range words {
		words[i] = normalizeFieldName(word)
	}
	return words
}

// contains reports whether the name contains one of the stems, even inside a word.
func (n fieldName) contains(stems ...string) bool {
	return slices.ContainsFunc(stems, func(stem string) bool { return strings.Contains(n.key, foldName(stem)) })
}

// hasWord reports whether one of the words of the name is in the list.
func (n fieldName) hasWord(words ...string) bool {
	return slices.ContainsFunc(n.words, func(word string) bool { return slices.Contains(words, word) })
}

// usernameRank returns the value of fieldName.usernameRank. An email address ranks before the IDs of
// other systems, which their users do not know.
func usernameRank(label string, n fieldName) int {
	switch {
	case label == "userName":
		return rankOwn
	case label == "_id":
		return rankID
	case strings.HasPrefix(label, "_"):
		return 0
	}
	switch n.key {
	case "username", "cognitousername":
		return rankUsername
	case "login", "userlogin", "loginname", "loginid":
		return rankLogin
	case "uid":
		return rankUID
	case "samaccountname":
		return rankWindows
	case "userprincipalname", "upn", "primaryemail":
		return rankPrincipal
	case "userid":
		return rankUserID
	}
	if n.attribute == identity.AttributeEmail {
		return rankEmail
	}
	return 0
}

// classify returns the kind of a field. The order of the checks matters: "passwordExpired" is not a
// password, and "totpSecret" is a second factor before it is a secret.
func (n fieldName) classify() fieldKind {
	switch {
	case n.usernameRank == rankOwn, n.usernameRank == rankUsername:
		return usernameField
	case n.attribute == "_hash":
		return passwordField
	case strings.HasPrefix(n.attribute, "_"), isSourceMetadata(n.key):
		return metadataField
	case loginAttribute(n.attribute) != "":
		return loginField
	case identity.IsSystemAttribute(n.attribute), strings.HasPrefix(n.key, "sojourn"):
		return roleField
	}
	switch n.key {
	case "ismemberof", "memberof", "groups", "group", "groupsobj", "groupnames", "usergroups":
		return groupsField
	case "emailverified", "isemailverified", "verifiedemail", "mailverified", "emailconfirmed":
		return verifiedField
	case "credentials":
		return credentialsField
	case "requiredactions":
		return requiredActionsField
	case "federatedidentities":
		return linksField
	}
	for _, classify := range []func(fieldName) fieldKind{statusKind, passwordChangeKind, factorKind, secretKind} {
		if kind := classify(n); kind != plainField {
			return kind
		}
	}
	return plainField
}

// loginAttribute returns Sojourn's spelling of an attribute that it reads at login, or "" for any
// other name.
func loginAttribute(name string) string {
	attributes := append(identity.LinkAttributes(), identity.AttributeID, identity.AttributeUnverifiedEmail, identity.AttributeQuestions, identity.AttributeAgent, identity.AttributeThing)
	for _, kind := range []factor.Kind{factor.OATH, factor.WebAuthn, factor.Push, factor.Bound, factor.Profiles} {
		attributes = append(attributes, string(kind), kind.ChoiceAttribute())
	}
	if index := slices.IndexFunc(attributes, func(attribute string) bool { return strings.EqualFold(attribute, name) }); index >= 0 {
		return attributes[index]
	}
	return ""
}

// marksMachine reports whether the field would make an account an agent or a thing, which the MFA
// policy does not cover.
func (n fieldName) marksMachine() bool {
	attribute := loginAttribute(n.attribute)
	return attribute == identity.AttributeAgent || attribute == identity.AttributeThing
}

// isSourceMetadata reports whether a normalized field name is internal metadata of the exporting
// system, which is not imported.
func isSourceMetadata(key string) bool {
	return slices.Contains([]string{
		"realm", "dn", "distinguishedname", "objectclass", "structuralobjectclass", "universalid", "modifytimestamp", "changetype",
		"creatorsname", "modifiersname", "entrycsn", "entrydn", "subschemasubentry", "hassubordinates", "pwdchangedtime", "etag",
		"pwdfailuretime", "pwdpolicysubentry", "createdtimestamp", "access", "notbefore", "disableablecredentialtypes", "schemas", "meta",
		"odatatype", "odataid", "odatacontext", "userprofilemetadata",
	}, key)
}
