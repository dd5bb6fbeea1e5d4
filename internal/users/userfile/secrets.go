package userfile

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// Reasons for leaving out a field that may hold a secret.
const (
	reasonSecretName  = "named like a secret: if it is none, map it to another name"
	reasonSecretValue = "the value looks like a password hash, key or token"
)

// mentionsPassword reports whether the name contains the word for password in a common language.
func (n fieldName) mentionsPassword() bool {
	//nolint:misspell // these words are not English
	return n.contains(
		"password", "passwd", "pwd", "passphrase", "passcode", "userpass", "passwort", "kennwort", "motdepasse", "contraseña", "senha", "palavrapasse",
		"wachtwoord", "hasło", "haslo", "lösenord", "salasana", "adgangskode", "passord", "heslo", "jelszó", "şifre", "parola", "пароль", "密码", "密碼",
		"パスワード", "비밀번호", "المرور", "كلمةالسر", "סיסמה",
	) || n.hasWord("pass", "pw", "psw", "pswd", "mdp", "clave")
}

// secretKind returns passwordField for the name of a user's password, secretField for other secrets
// and for data about passwords, and plainField for all other names.
func secretKind(n fieldName) fieldKind {
	switch {
	case slices.Contains([]string{"passwordhashfunction", "hashfunction", "passwordalgorithm", "hashalgorithm"}, n.key):
		return hashFunctionField
	case n.key == "hash":
		return passwordField
	case n.mentionsPassword():
		isAboutPassword := n.contains("chang", "hist", "last", "expir", "polic", "reset", "hint", "salt", "never", "required", "count", "date", "previous",
			"unicode", "dbcs", "samba", "grace", "subentry", "question", "answer") || n.hasWord("time", "old", "age", "set", "has", "at", "nt", "lm", "type", "length")
		if isAboutPassword {
			return secretField
		}
		return passwordField
	case n.contains("apikey", "privatekey", "secretkey", "accesskey", "securityanswer", "secretanswer", "sicherheitsantwort", "recoverycode", "backupcode",
		"recoveryquestion", "supplementalcredentials", "krbprincipalkey", "krbextradata", "krb5key", "userpkcs12", "nthash", "lmhash", "securitystamp", "activationkey"),
		n.hasWord("secret", "secrets", "secreto", "geheimnis", "token", "tokens", "pin", "hash", "salt", "credential"):
		return secretField
	}
	return plainField
}

// secretShape matches the start of a password hash in modular crypt, LDAP, Django or Werkzeug
// format, a private key, a JWT, and a URI with a TOTP secret.
var secretShape = regexp.MustCompile(`^(?:[!*]*\$[0-9A-Za-z-]{1,16}\$\S{16,}$` +
	`|\{(?i:s?sha[0-9-]*|s?md5|crypt|bcrypt|scrypt|argon2\w*|pbkdf2[\w@-]*|pkcs5s2|clear|cleartext|plain|noop|aes|3des|blowfish|nt|ntlm)\}\S` +
	`|(?:pbkdf2|scrypt|argon2|bcrypt|sha1|sha256|md5)[\w:]*\$\S{16,}$` +
	`|-----BEGIN [A-Z ]*PRIVATE KEY|eyJ[\w-]{8,}\.[\w-]*\.[\w-]{8,}|otpauth://)`)

// looksLikeSecret reports whether a value has the shape of a password hash, key or token.
func looksLikeSecret(value string) bool {
	if secretShape.MatchString(value) {
		return true
	}
	if !strings.HasPrefix(value, "A") || len(value) < len("AQAAAAEAACcQAAAA") { // ASP.NET's hashes are plain base64
		return false
	}
	err := password.Check(identity.Hash(value))
	return err == nil || errors.Is(err, password.ErrCost)
}

// looksLikeDigest reports whether a value has the shape of an MD5, NT or SHA digest in hexadecimal.
func looksLikeDigest(value string) bool {
	return slices.Contains([]int{32, 40, 64, 96, 128}, len(value)) && strings.Trim(value, "0123456789abcdefABCDEF") == ""
}

// isIdentifier reports whether the name says that the field holds an ID, which may look like a
// digest.
func (n fieldName) isIdentifier() bool {
	return strings.HasSuffix(n.key, "id") || n.hasWord("id", "sub", "subject", "number", "fingerprint")
}
