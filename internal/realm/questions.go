package realm

// Questions are the security questions of a realm, which users answer to prove later who
// they are.
type Questions struct {
	// Texts are those to choose from: by an id that stays, and by locale.
	Texts map[string]map[string]string
	// Minimum is how many answers a user defines, Asked how many prove who it is.
	Minimum, Asked int
}

// DefaultQuestions are those of a new IDM.
func DefaultQuestions() Questions {
	return Questions{
		Texts: map[string]map[string]string{
			"1": {"en": "What's your favorite color?", "en_GB": "What is your favourite colour?", "fr": "Quelle est votre couleur préférée?"},
			"2": {"en": "Who was your first employer?"},
		},
		Minimum: 2,
		Asked:   1,
	}
}

// Needed is how many answers a user must have.
func (q Questions) Needed() int { return max(q.Minimum, q.Asked) }
