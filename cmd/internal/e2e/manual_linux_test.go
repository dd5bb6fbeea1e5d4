package e2e

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"sojourn/internal/testenv"
)

// blockLimit is how long the commands of one block may take, on a busy machine.
const blockLimit = 2 * time.Minute

// TestManual does what the README and the pages of docs say: it gives the blocks of
// each page to one shell, in a folder that looks like a clone. A comment before a
// block tells what its reader knows:
//
//	<!-- not run: WHY -->   it is not run
//	<!-- serves -->         it runs until the page ends; the next one waits until it is ready
//	<!-- 3 members -->      the next one waits until it has started so many
//	<!-- needs PROGRAM -->  it is not run where that, or a file with this path, is not installed
//	<!-- opens URL -->      it serves this page, where somebody signs in; the text that follows is
//	                        what the page says
//	<!-- long, ... -->      it is run with LONG=1 alone: its commands take time
//	<!-- file NAME -->      it is what the reader has in this file, in any language
//
// "needs" and "opens" may both stand there, with a comma. "<!-- with a member -->" on a line of its own says that the reader runs one already, as
// install.md says; "<!-- with the release before -->" is explained at earlier. A block of text that
// follows is what the commands print, with "..." for what differs.
//
// Two more markers go on a line by themselves. "<!-- with a cluster -->" runs the blocks of its
// section in a separate shell, against the test cluster of cluster.md, and only with LONG=1.
// "<!-- with its own addresses -->" is for a page whose configuration file sets the address.
func TestManual(t *testing.T) {
	for _, tool := range []string{"bash", "curl"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip(err)
		}
	}
	for _, page := range manualPages(t) {
		text, err := os.ReadFile(page)
		must(t, err)
		blocks := blocksOf(string(text))
		if len(blocks) == 0 {
			continue
		}
		blocks, upgrade := apart(string(text), earlier, blocks)
		if len(upgrade) > 0 && testenv.Long() { // it builds the previous release
			t.Run(filepath.Base(page)+" upgrade", func(t *testing.T) {
				t.Parallel()
				upgrades(t, readClusterSetup(t)[0], upgrade)
			})
		}
		blocks, clustered := apart(string(text), "\n<!-- with a cluster -->\n", blocks)
		if len(clustered) > 0 && testenv.Long() {
			t.Run(filepath.Base(page)+" cluster", func(t *testing.T) {
				t.Parallel()
				reader := newReader(t)
				for _, b := range slices.Concat(readClusterSetup(t), clustered) {
					reader.do(t, b)
				}
			})
		}
		t.Run(filepath.Base(page), func(t *testing.T) {
			t.Parallel()
			reader := newReader(t)
			if strings.Contains(string(text), "\n<!-- with its own addresses -->\n") {
				reader.types(t, "unset SOJOURN_HTTP_ADDR SOJOURN_SERVER\n")
			}
			if strings.Contains(string(text), "\n<!-- with a member -->\n") {
				for _, b := range readGuideSection(t, "install.md", "Start a server") {
					reader.do(t, b)
				}
			}
			for _, b := range blocks {
				reader.do(t, b)
			}
		})
	}
}

func manualPages(t *testing.T) []string {
	t.Helper()
	pages, err := filepath.Glob("../../../docs/*.md")
	must(t, err)
	sections, err := filepath.Glob("../../../docs/*/*.md")
	must(t, err)
	return slices.Concat(pages, sections, []string{"../../../README.md"})
}

// readClusterSetup returns the blocks that start the three-member test cluster and add a user.
func readClusterSetup(t *testing.T) []block {
	t.Helper()
	return readGuideSection(t, "cluster.md", "Try a cluster on one machine")
}

// readGuideSection returns the blocks under one second-level heading of a page in docs/guides.
func readGuideSection(t *testing.T, page, heading string) []block {
	t.Helper()
	text, err := os.ReadFile("../../../docs/guides/" + page)
	must(t, err)
	_, section, found := strings.Cut(string(text), "\n## "+heading+"\n")
	if !found {
		t.Fatalf("%s has no section %q", page, heading)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	return blocksOf(section)
}

// block is a block of commands in a page.
type block struct {
	line     int
	commands string
	serves   bool
	members  int    // that it starts in the background
	opens    string // the page that it serves, "" for none
	prints   string // "" if the page does not say
}

var (
	fences       = regexp.MustCompile("(?ms)^(?:<!-- ([^\n]*) -->\n)?```([a-z]+)\n(.*?)^```$")
	startMembers = regexp.MustCompile(`^(\d+) members$`)
)

// blocksOf are the blocks of a page that are run.
func blocksOf(page string) []block {
	var all []block
	printed := false // a text here is what the last block prints
	for _, at := range fences.FindAllStringSubmatchIndex(page, -1) {
		group := func(i int) string {
			if at[2*i] < 0 {
				return ""
			}
			return page[at[2*i]:at[2*i+1]]
		}
		comment, kind, text := group(1), group(2), group(3)
		file, written := strings.CutPrefix(comment, "file ")
		comment, lasts := strings.CutPrefix(comment, "long, ")
		comment, opens, _ := strings.Cut(comment, "opens ")
		comment = strings.TrimSuffix(comment, ", ")
		switch {
		case lasts && !testenv.Long():
			printed = false
		case written:
			all = append(all, block{
				line:     strings.Count(page[:at[6]], "\n") + 1,
				commands: fmt.Sprintf("mkdir -p %s\ncat >%s <<'END OF FILE'\n%sEND OF FILE\n", filepath.Dir(file), file, text),
			})
			printed = false
		case kind != "sh" && kind != "text" && kind != "json": // what somebody reads
		case kind != "sh":
			if printed {
				all[len(all)-1].prints = text
			}
			printed = false
		case strings.HasPrefix(comment, "not run: "), lacks(strings.CutPrefix(comment, "needs ")):
			printed = false
		default:
			b := block{line: strings.Count(page[:at[6]], "\n") + 1, commands: text, serves: comment == "serves", opens: opens}
			if started := startMembers.FindStringSubmatch(comment); started != nil {
				b.members, _ = strconv.Atoi(started[1]) // digits
			}
			all = append(all, b)
			printed = true
		}
	}
	return all
}

// lacks reports whether a program is needed that is not installed.
func lacks(program string, needed bool) bool {
	if !needed {
		return false
	}
	if filepath.IsAbs(program) {
		_, err := os.Stat(program)
		return err != nil
	}
	_, err := exec.LookPath(program)
	return err != nil
}

// reader is somebody who types what a page says.
type reader struct {
	dir, address string
	shell        io.Writer
	done         <-chan string // a line for each block that ended well; closed with the shell
	password     string        // of the demo user
	typed        int           // blocks so far
}

// newReader starts a shell. Addresses of the pages are on a loopback address of its
// own there, so that their ports are free, and "go" gives it the program that is built
// already.
func newReader(t *testing.T) *reader {
	t.Helper()
	r := &reader{dir: t.TempDir(), address: fmt.Sprintf("127.%d.%d.%d", 1+rand.N(250), rand.N(250), 1+rand.N(250))}
	program, err := build()
	must(t, err)
	clone, err := filepath.Abs("../../..")
	must(t, err)
	for _, name := range []string{"actors", "cluster", "cmd", "cts", "docs", "go.mod", "go.sum", "http", "internal"} {
		must(t, os.Symlink(filepath.Join(clone, name), filepath.Join(r.dir, name)))
	}
	temp := filepath.Join(r.dir, "tmp")
	must(t, os.Mkdir(temp, 0o700))

	cmd := exec.Command("bash", "-e")
	cmd.Dir, cmd.SysProcAttr = r.dir, attributes()
	cmd.Env = append(environment(), "PROGRAM="+program, "TMPDIR="+temp, "SOJOURN_LIMITS_MIN_FREE_DISK=64MiB",
		"SOJOURN_CLUSTER_SLOW=2", "SOJOURN_LIMITS_REQUEST_TIME=25s", // on a machine that has little time for them
		"SOJOURN_HTTP_ADDR="+r.address+":8080", "SOJOURN_SERVER=http://"+r.address+":8080/am")
	cmd.Stderr = t.Output()
	shell, err := cmd.StdinPipe()
	must(t, err)
	ends, ending, err := os.Pipe()
	must(t, err)
	cmd.ExtraFiles = []*os.File{ending}
	must(t, cmd.Start())
	must(t, ending.Close())
	done := make(chan string)
	go func() {
		defer close(done)
		for lines := bufio.NewScanner(ends); lines.Scan(); {
			done <- lines.Text()
		}
	}()
	t.Cleanup(func() {
		_ = shell.Close()
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // and all that it has started
		for range done {
		}
		_ = cmd.Wait() // the blocks have told how they ended
		must(t, ends.Close())
	})
	r.shell, r.done = shell, done
	must(t, os.Symlink(program, filepath.Join(r.dir, "sojourn")))
	r.types(t, `go() { case "$1 $2 $3" in "build -o hello") command go "$@"; return ;; esac
case "$1 $2" in "build "*) ln -sf "$PROGRAM" "$3" ;; "run ."|"get "*) command go "$@" ;; "run "*) shift 2; "$PROGRAM" "$@" ;; "mod "*) command go "$@" ;; *) return 1 ;; esac; }
`)
	return r
}

func (r *reader) types(t *testing.T, text string) {
	t.Helper()
	_, err := io.WriteString(r.shell, text)
	must(t, err)
}

// do types a block and waits until it has done what the page says.
func (r *reader) do(t *testing.T, b block) {
	t.Helper()
	r.typed++
	if b.opens != "" {
		r.open(t, b)
		return
	}
	said := filepath.Join(r.dir, fmt.Sprint("said-", r.typed))
	here := strings.NewReplacer("127.0.0.1", r.address, "PASSWORD", r.password).Replace
	background := ""
	if b.serves {
		background = " &"
	}
	r.types(t, fmt.Sprintf("{\n%s} >%s 2>&1 </dev/null 3>&-%s\necho >&3\n", here(b.commands), said, background))
	text := func() string {
		raw, err := os.ReadFile(said)
		if !errors.Is(err, fs.ErrNotExist) { // the shell makes it in its time
			must(t, err)
		}
		return string(raw)
	}
	select {
	case _, ok := <-r.done:
		if !ok {
			t.Fatalf("line %d: a command failed:\n%s\n%s", b.line, b.commands, text())
		}
	case <-time.After(blockLimit):
		t.Fatalf("line %d: not done after %v:\n%s\n%s", b.line, blockLimit, b.commands, text())
	}
	started := b.members
	if b.serves {
		started = 1
	}
	if started > 0 {
		eventually(t, blockLimit, fmt.Sprintf("line %d: %d members are ready", b.line, started), func() bool {
			return strings.Count(text(), `"event":"ready"`) >= started
		})
	}
	if found := demoPassword.FindStringSubmatch(text()); b.serves && found != nil {
		r.password = found[1]
	}
	if missing := firstMissing(text(), here(b.prints)); missing != "" {
		t.Errorf("line %d: it does not print %q, but:\n%s", b.line, missing, text())
	}
}

// installLimit is how long a block may take that installs libraries first.
const installLimit = 5 * time.Minute

// open types a block that serves a page, signs in there, and ends what the block has started.
func (r *reader) open(t *testing.T, b block) {
	t.Helper()
	here := strings.NewReplacer("127.0.0.1", r.address).Replace
	said := filepath.Join(r.dir, fmt.Sprint("said-", r.typed))
	keyboard := filepath.Join(r.dir, fmt.Sprint("keyboard-", r.typed)) // it is there, and nobody types
	must(t, syscall.Mkfifo(keyboard, 0o600))
	// A group of its own, which can be ended.
	r.types(t, fmt.Sprintf("set -m\n{\n%s} >%s 2>&1 <>%s 3>&- &\nset +m\necho $! >&3\n", here(b.commands), said, keyboard))
	group, err := strconv.Atoi(<-r.done)
	must(t, err)
	runs := func() bool { return syscall.Kill(-group, 0) == nil }
	defer func() {
		_ = syscall.Kill(-group, syscall.SIGKILL)
		eventually(t, stopLimit, "what the block has started ends", func() bool { return !runs() })
	}()
	user := newBrowser(t, "ann", "Correct-Horse-7")
	for end := time.Now().Add(installLimit); ; time.Sleep(200 * time.Millisecond) {
		where, page, err := user.visit(here(b.opens), nil, "")
		if err != nil && runs() && time.Now().Before(end) {
			continue // it is not there yet
		}
		if err != nil || page.status != http.StatusOK || firstMissing(page.body, here(b.prints)) != "" {
			text, _ := os.ReadFile(said)
			t.Errorf("line %d: %s says %d %q, %v; the commands:\n%s", b.line, where, page.status, page.body, err, text)
		}
		return
	}
}

var demoPassword = regexp.MustCompile(`"password":"([^"]+)"`)

// firstMissing is the first line of want that got has not, in this order. Runs of
// spaces are one.
func firstMissing(got, want string) string {
	squeeze := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	rest := squeeze(got)
	for line := range strings.Lines(want) {
		for part := range strings.SplitSeq(line, "...") {
			_, after, found := strings.Cut(rest, squeeze(part))
			if !found {
				return strings.TrimSpace(line)
			}
			rest = after
		}
	}
	return ""
}

var (
	links    = regexp.MustCompile(`\]\(([^):]*)\)`)
	headings = regexp.MustCompile(`(?m)^#+ (.*)$`)
)

// TestManualLinks: what pages link to in this repository is there.
func TestManualLinks(t *testing.T) {
	for _, page := range manualPages(t) {
		text, err := os.ReadFile(page)
		must(t, err)
		for _, link := range links.FindAllStringSubmatch(string(text), -1) {
			file, anchor, _ := strings.Cut(link[1], "#")
			target := page
			if file != "" {
				target = filepath.Join(filepath.Dir(page), file)
			}
			there, err := os.Stat(target)
			if err != nil {
				t.Errorf("%s links to %s, which is not there", filepath.Base(page), link[1])
				continue
			}
			if anchor != "" && !there.IsDir() && !hasAnchor(t, target, anchor) {
				t.Errorf("%s links to %s, which has no such heading", filepath.Base(page), link[1])
			}
		}
	}
}

// hasAnchor says whether a heading of the page has this name in links.
func hasAnchor(t *testing.T, page, anchor string) bool {
	t.Helper()
	text, err := os.ReadFile(page)
	must(t, err)
	for _, heading := range headings.FindAllStringSubmatch(string(text), -1) {
		name := strings.Map(func(c rune) rune {
			switch {
			case c == ' ':
				return '-'
			case strings.ContainsRune("`,.:;()/?!'\"", c):
				return -1
			}
			return c
		}, strings.ToLower(heading[1]))
		if name == anchor {
			return true
		}
	}
	return false
}
