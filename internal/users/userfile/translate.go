package userfile

import "strings"

// english is a folded word of a column's head or of a status in the words of this package,
// where it is one that spreadsheets of other languages have: German, French, Spanish and Italian.
func english(word string) string {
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
	case "gesperrt", "bloque", "verrouille", "bloqueado", "bloccato":
		return "blocked"
	case "geloscht", "supprime", "eliminado", "eliminato": //nolint:misspell // Italian
		return "deleted"
	}
	return word
}

// truth reads yes and no, as databases and spreadsheets of several languages write them.
func truth(word string) (yes, ok bool) {
	switch strings.ToLower(word) {
	case "true", "t", "yes", "y", "1", "on", "x", "wahr", "ja", "vrai", "oui", "verdadero", "si", "sí", "vero", "sì":
		return true, true
	case "false", "f", "no", "n", "0", "off", "-", "falsch", "nein", "faux", "non", "falso":
		return false, true
	}
	return false, false
}
