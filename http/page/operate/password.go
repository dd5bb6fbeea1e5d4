package operate

import (
	"crypto/rand"
	"fmt"
	"io"
	"math/big"
	"strings"
)

// Letters that nobody takes for others on the phone: there is no c beside k, and no v beside w.
const (
	consonants = "bdfgklmnprstwz"
	vowels     = "aeiou"
	digits     = "23456789"
)

// readable makes a password that can be read out on the phone, such as Tumorika-Sadubone-47. Chance
// has 55 bits in it, which is plenty for one that is good for a single login.
func readable(chance io.Reader, atLeast int) (string, error) {
	var form []string
	for length := 0; len(form) < 2*wordLetters || length+2 < atLeast; length += wordLetters + 1 {
		for range wordLetters / 2 {
			form = append(form, consonants, vowels)
		}
	}
	form = append(form, digits, digits)
	var b strings.Builder
	for i, letters := range form {
		at, err := rand.Int(chance, big.NewInt(int64(len(letters))))
		if err != nil {
			return "", fmt.Errorf("generate a password: %w", err)
		}
		letter := letters[at.Int64() : at.Int64()+1]
		if i%wordLetters == 0 {
			if i > 0 {
				b.WriteByte('-')
			}
			letter = strings.ToUpper(letter)
		}
		b.WriteString(letter)
	}
	return b.String(), nil
}

const wordLetters = 8
