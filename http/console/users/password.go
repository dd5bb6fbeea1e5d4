package users

import (
	"crypto/rand"
	"fmt"
	"io"
	"math/big"
	"strings"
)

// Alphabets for temporary passwords. They omit characters that are easily confused on the phone,
// such as c (like k) and v (like w).
const (
	consonants = "bdfgklmnprstwz"
	vowels     = "aeiou"
	digits     = "23456789"
)

// generatePronounceablePassword returns a random password of at least minLength characters that can
// be read out on the phone, such as Tumorika-Sadubone-47. It has at least 55 bits of entropy, which
// is enough for a password that is valid for one login.
func generatePronounceablePassword(random io.Reader, minLength int) (string, error) {
	var alphabets []string
	for length := 0; len(alphabets) < 2*lettersPerWord || length+2 < minLength; length += lettersPerWord + 1 {
		for range lettersPerWord / 2 {
			alphabets = append(alphabets, consonants, vowels)
		}
	}
	alphabets = append(alphabets, digits, digits)
	var b strings.Builder
	for i, alphabet := range alphabets {
		index, err := rand.Int(random, big.NewInt(int64(len(alphabet))))
		if err != nil {
			return "", fmt.Errorf("generate a password: %w", err)
		}
		letter := alphabet[index.Int64() : index.Int64()+1]
		if i%lettersPerWord == 0 {
			if i > 0 {
				b.WriteByte('-')
			}
			letter = strings.ToUpper(letter)
		}
		b.WriteString(letter)
	}
	return b.String(), nil
}

const lettersPerWord = 8
