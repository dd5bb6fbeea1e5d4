package realm

// SecurityQuestions holds a realm's settings for knowledge-based authentication (KBA).
type SecurityQuestions struct {
	// Texts holds the questions that users choose from, by stable question ID and then by locale.
	Texts map[string]map[string]string
	// Minimum is how many security questions a user must choose and answer when setting them up.
	// Asked is how many of those questions the user must answer later as proof of identity.
	Minimum, Asked int
}

// DefaultSecurityQuestions returns the security questions of a new PingIDM installation.
func DefaultSecurityQuestions() SecurityQuestions {
	return SecurityQuestions{
		Texts: map[string]map[string]string{
			"1": {"en": "What's your favorite color?", "en_GB": "What is your favourite colour?", "fr": "Quelle est votre couleur préférée?"},
			"2": {"en": "Who was your first employer?"},
		},
		Minimum: 2,
		Asked:   1,
	}
}

// RequiredAnswers returns how many security answers a user must have stored.
func (q SecurityQuestions) RequiredAnswers() int { return max(q.Minimum, q.Asked) }
