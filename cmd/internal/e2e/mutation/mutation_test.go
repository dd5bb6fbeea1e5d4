package mutation

import (
	"os"
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

const sample = `package sample

import (
	"fmt"
	"testing"
)

const unit = "m"

func measure(n int) (length int, err error) {
	defer func() { length++ }()
	double, err := 2*n, error(nil)
	length = double + 10
	return
}

func report(length int) { fmt.Print("length ", length, unit, ";") }

func TestSample(*testing.T) {
	length, _ := measure(1)
	report(length)
}
`

func TestOnlyTheSelectedMutantRuns(t *testing.T) {
	testenv.SkipUnlessSlow(t, "compiles a test binary")
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("go.mod", []byte("module sample\n"), 0o600))
	must(t, os.WriteFile("sample_test.go", []byte(sample), 0o600))
	edit := func(text, replacement string) Edit { return Edit{"sample_test.go", text, replacement} }
	binary := WriteOverlay(t, ".", Mutants{
		"one edit":      {edit("2*n", "3*n")},
		"one function":  {edit("2*n", "4*n"), edit("+ 10", "+ 20")},
		"two functions": {edit("length++", "length--"), edit(`"length "`, `"width "`)},
	}).Build(t)
	for mutant, want := range map[string]string{
		"": "length 13m", "one edit": "length 14m", "one function": "length 25m", "two functions": "width 11m",
	} {
		output, err := binary.Run(t, mutant)
		if err != nil || !strings.HasPrefix(string(output), want+";PASS") {
			t.Errorf("mutant %q: got %q, %v, want %q", mutant, output, err, want)
		}
	}
}

func TestEditsThatDoNotApply(t *testing.T) {
	for text, want := range map[string]string{
		"triple":     "occurs 0 times",
		"double":     "occurs 2 times",
		`unit = "m"`: "not in the body of a function",
	} {
		_, err := insertMutants(sample, Mutants{"mutant": {{Text: text}}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
