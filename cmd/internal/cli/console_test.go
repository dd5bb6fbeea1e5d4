package cli

import (
	"errors"
	"maps"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"golang.org/x/net/html"

	"sojourn/http/client"
	"sojourn/http/console/consoletest"
	"sojourn/internal/testenv"
)

// markup creates an element or attribute named x-y if a page inserts it without escaping, and ends
// the quoting if a command does.
const markup = `"'><x-y x-y=$HOME>`

// TestConsoleCrawl follows the links of the admin console on a real server, and sends each form with
// markup in its text fields. No link may be broken, markup must stay text, and every command that a
// page shows must be one that the command line accepts.
func TestConsoleCrawl(t *testing.T) {
	testenv.SkipUnlessSlow(t, "visits every page and sends every form")
	testenv.Program(t, "sh")
	// Identity providers are checked when they are saved. The proxy keeps those requests on this machine.
	o := startTestServer(t, "--set", "outboundProxy.url=http://127.0.0.1:1")
	const username, password = "o'neil & $HOME", "Correct-Horse-7" // a user name cannot contain markup
	o.mustRun("", password, "users", "add", "chief", "--admin", "--password-stdin")
	for _, args := range [][]string{
		{"groups", "add", markup},
		{"users", "add", username, "--password-stdin", "--attribute", "cn=" + markup, "--attribute", "isMemberOf=" + markup},
		{"clients", "add", "wiki", "--redirect", "https://wiki.example.com/back", "--name", markup, "--group", markup},
	} {
		o.mustRun("", password, append(args, "--realm", "/alpha")...)
	}
	api, err := client.New(client.Config{Base: o.server, Agent: markup})
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()
	if _, err := api.Start(t.Context(), client.Journey{Realm: "/alpha", Username: username, Password: "wrong"}); err == nil {
		t.Fatal("a wrong password was accepted")
	}
	if resp, err := http.Get(o.server + "/oauth2/alpha/authorize?client_id=wiki&redirect_uri=" + url.QueryEscape("https://wiki.example.com/"+markup)); err == nil {
		resp.Body.Close()
	}
	login, err := api.Login(t.Context(), client.Journey{}, client.Credentials("chief", password))
	if err != nil {
		t.Fatal(err)
	}

	server, _ := url.Parse(strings.TrimSuffix(o.server, "/am"))
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(server) }}
	c := &crawler{t: t, browser: consoletest.NewBrowser(t, proxy, string(login.TokenID)), commands: map[string]string{}}
	forms := c.crawl()
	submissions := map[string]int{}
	for _, form := range forms {
		path, _, _ := strings.Cut(form.Action, "?")
		if submissions[path]++; submissions[path] <= maxVisitsPerPath {
			c.submitMarkup(form)
		}
	}
	c.crawl() // shows the values that the forms have stored
	c.checkCommands()
	if len(forms) < 20 || len(c.commands) < 50 || c.pagesWithMarkup < 50 {
		t.Errorf("the crawl found only %d forms, %d commands and %d pages with markup", len(forms), len(c.commands), c.pagesWithMarkup)
	}
}

// crawler visits the console's pages of the realm /alpha.
type crawler struct {
	t               *testing.T
	browser         *consoletest.Browser
	commands        map[string]string // each command line, and a page that shows it
	pagesWithMarkup int
}

// maxVisitsPerPath limits the visits of pages that differ only in their query.
const maxVisitsPerPath = 3

// maxSingleFields limits the fields of one form that are sent by themselves. Longer forms repeat one kind of field.
const maxSingleFields = 10

// crawl follows all links, and returns the forms that have text fields.
func (c *crawler) crawl() (forms []consoletest.Form) {
	queue, seen, visits := []string{"/am/operate?realm=%2Falpha"}, map[string]bool{}, map[string]int{}
	for ; len(queue) > 0; queue = queue[1:] {
		page := c.browser.Get(queue[0])
		if page.Status >= http.StatusBadRequest && !strings.Contains(page.Text(), "No user named") {
			c.t.Errorf("a link leads to %s: status %d: %s", page.Path, page.Status, page.Text())
		}
		forms = append(forms, slices.DeleteFunc(page.Forms(), func(form consoletest.Form) bool { return len(form.TextFields) == 0 })...)
		for _, link := range c.inspect(page) {
			target, err := url.Parse(link)
			if err != nil || !strings.HasPrefix(target.Path, "/am/operate") || target.Query().Get("realm") != "/alpha" || seen[target.RequestURI()] {
				continue
			}
			kind := target.Path + "?" + strings.Join(slices.Sorted(maps.Keys(target.Query())), "&")
			if seen[target.RequestURI()], visits[kind] = true, visits[kind]+1; visits[kind] <= maxVisitsPerPath {
				queue = append(queue, target.RequestURI())
			}
		}
	}
	return forms
}

// submitMarkup sends a form with markup in all text fields, and then in each field by itself, so that
// fields that accept the markup store it.
func (c *crawler) submitMarkup(form consoletest.Form) {
	if strings.Contains(form.Action, "global") { // would affect the crawler's own realm
		return
	}
	singleFields := slices.Chunk(form.TextFields[:min(len(form.TextFields), maxSingleFields)], 1)
	for _, names := range slices.AppendSeq([][]string{form.TextFields}, singleFields) {
		fields := maps.Clone(form.Fields)
		for _, name := range names {
			fields.Set(name, markup)
		}
		page := c.browser.Post(form.Action, fields)
		if page.Status == http.StatusInternalServerError {
			c.t.Errorf("%s with markup in %s: %s", form.Action, names, page.Text())
		}
		c.inspect(page)
	}
}

// inspect reports markup that has become part of a page, records the page's commands, and returns
// its links.
func (c *crawler) inspect(page consoletest.Page) (links []string) {
	if strings.HasPrefix(page.Header.Get("Content-Disposition"), "attachment") && !strings.Contains(page.Header.Get("Content-Type"), "html") {
		return nil // a browser saves such a file, and does not render it
	}
	if strings.Contains(page.HTML, "&lt;x-y") {
		c.pagesWithMarkup++
	}
	for node := range page.Document().Descendants() {
		if node.Type == html.ElementNode && node.Data == "x-y" {
			c.t.Errorf("%s: markup became an element in <%s>", page.Path, node.Parent.Data)
		}
		if node.Type == html.TextNode && node.Parent.Data == "code" && strings.HasPrefix(node.Data, "sojourn ") && isOfferedCommand(node.Parent) {
			c.commands[node.Data] = page.Path
		}
		for _, attribute := range node.Attr {
			switch {
			case attribute.Key == "x-y", attribute.Key == "style", strings.HasPrefix(attribute.Key, "on"), strings.Contains(attribute.Val, "ZgotmplZ"):
				c.t.Errorf("%s: <%s %s=%q>", page.Path, node.Data, attribute.Key, attribute.Val)
			case node.Data == "a" && attribute.Key == "href":
				links = append(links, attribute.Val)
			}
		}
	}
	return links
}

// isOfferedCommand reports whether a code element holds a command to paste, as opposed to the name of
// a command within a sentence.
func isOfferedCommand(code *html.Node) bool {
	return strings.HasPrefix(code.Parent.FirstChild.Data, "On the command line")
}

// checkCommands has a shell split each command line into arguments, and parses those.
func (c *crawler) checkCommands() {
	for line, path := range c.commands {
		shell := exec.CommandContext(c.t.Context(), "sh", "-c", `sojourn() { printf '%s\0' "$@"; }; `+line)
		shell.Dir, shell.Env = c.t.TempDir(), []string{"HOME=EXPANDED"}
		out, err := shell.Output()
		if err != nil || strings.Contains(string(out), "EXPANDED") {
			c.t.Errorf("%s: a shell misreads %s: %v", path, line, err)
			continue
		}
		cmd, args, err := newRootCommand(Env{}).Find(strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"))
		if err == nil {
			err = cmd.ParseFlags(args)
		}
		if err == nil {
			err = cmd.ValidateArgs(cmd.Flags().Args())
		}
		if err != nil && !errors.Is(err, pflag.ErrHelp) {
			c.t.Errorf("%s: %s: %v", path, line, err)
		}
	}
}
