package userfile

import "strings"

// translateToEnglish translates a normalized column name or status from German, French, Spanish or
// Italian. It returns unknown words unchanged.
func translateToEnglish(word string) string {
	switch word {
	case "benutzername", "benutzer", "benutzerkennung", "anmeldename", "nomdutilisateur", "utilisateur", "identifiant",
		"nombredeusuario", "usuario", "nomeutente", "utente":
		return "username"
	case "vorname", "prenom", "nombre":
		return "firstname"
	case "nachname", "familienname", "nom", "nomdefamille", "apellido", "apellidos", "cognome":
		return "lastname"
	case "emailadresse", "mailadresse", "adresseemail", "adressemail", "courriel", "correo", "correoelectronico", "indirizzoemail":
		return "email"
	case "gruppen", "gruppe", "groupes", "groupe", "grupos", "grupo", "gruppi", "gruppo":
		return "groups"
	case "telefon", "telefonnummer", "telephone", "telefono":
		return "phonenumber"
	case "passwort", "kennwort", "motdepasse", "contrasena":
		return "password"
	case "statut":
		return "status"
	case "zustand", "etat", "estado", "stato":
		return "state"
	case "aktiv", "aktiviert", "actif", "activo", "attivo":
		return "active"
	case "inaktiv", "inactif", "inactivo", "inattivo":
		return "inactive"
	case "deaktiviert", "desactive", "desactivado", "disattivato":
		return "disabled"
	case "gesperrt", "bloquee", "bloque", "verrouille", "bloqueado", "bloqueada", "bloccato":
		return "blocked"
	case "geloscht", "supprime", "eliminado", "eliminato": //nolint:misspell // these words are not English
		return "deleted"
	}
	return word
}

// parseBool parses the words for true and false that databases and spreadsheets use in several
// languages. ok is false for any other word.
func parseBool(word string) (value, ok bool) {
	switch strings.ToLower(word) {
	case "true", "t", "yes", "y", "1", "on", "x", "wahr", "ja", "vrai", "oui", "verdadero", "si", "sí", "vero", "sì":
		return true, true
	case "false", "f", "no", "n", "0", "off", "-", "falsch", "nein", "faux", "non", "falso":
		return false, true
	}
	return false, false
}
