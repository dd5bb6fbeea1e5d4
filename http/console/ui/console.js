// The shared script of the console. Every page works without it. A screen's own scripts are appended to this
// module, and can use its functions.
const $ = (selector) => document.querySelector(selector)
const root = document.documentElement

// Times are shown in the browser's time zone.
const padTwoDigits = (n) => String(n).padStart(2, '0')
const formatDate = (at, year) => at.toLocaleDateString('en-GB', { day: 'numeric', month: 'short', year })
const localizeTimes = (part) => {
  for (const time of part.querySelectorAll('time')) {
    const at = new Date(time.dateTime), now = new Date()
    const date = formatDate(at, 'numeric') === formatDate(now, 'numeric') ? '' : `${formatDate(at, at.getFullYear() === now.getFullYear() ? undefined : 'numeric')} `
    const seconds = /:\d\d:/.test(time.textContent) ? `:${padTwoDigits(at.getSeconds())}` : ''
    time.textContent = `${date}${padTwoDigits(at.getHours())}:${padTwoDigits(at.getMinutes())}${seconds}`
  }
}

// patchDOM updates an element to match its new version and leaves unchanged nodes in place. This preserves
// focus, selection, scroll position and open details elements.
const patchDOM = (old, now) => {
  if (old.isEqualNode(now)) return
  if (old.nodeName !== now.nodeName) return old.replaceWith(now)
  if (old.nodeType !== Node.ELEMENT_NODE) { old.data = now.data; return }
  for (const { name } of [...old.attributes]) if (name !== 'open' && !now.hasAttribute(name)) old.removeAttribute(name)
  for (const { name, value } of now.attributes) if (name !== 'open' && old.getAttribute(name) !== value) old.setAttribute(name, value)
  const known = new Map([...old.children].filter((part) => part.id).map((part) => [part.id, part]))
  const keptIDs = new Set([...now.children].map((part) => part.id))
  for (const [id, part] of known) if (!keptIDs.has(id)) part.remove()
  let at = old.firstChild
  for (const next of [...now.childNodes]) {
    const same = next.id ? known.get(next.id) : at?.id ? null : at
    if (!same) { old.insertBefore(next, at); continue }
    if (same === at) at = at.nextSibling; else (old.moveBefore ?? old.insertBefore).call(old, same, at)
    patchDOM(same, next)
  }
  while (at) { const next = at.nextSibling; at.remove(); at = next }
}

// The page refreshes itself periodically. A refresh without user activity does not extend the session, so an
// unattended page is eventually logged out and then shows a notice instead of its data.
const refreshInterval = 5000
let lastSuccess = Date.now(), lastRequest = lastSuccess, userActive = false, refreshing = false
for (const kind of ['pointermove', 'pointerdown', 'keydown', 'wheel']) addEventListener(kind, () => { userActive = true }, { passive: true })

const showStaleNotice = (loggedOut, reason = '') => {
  const since = new Date(lastSuccess)
  const text = `${loggedOut ? 'Signed out since' : 'Not up to date since'} ${padTwoDigits(since.getHours())}:${padTwoDigits(since.getMinutes())}. ${reason}`
  if ($('#stale span').textContent !== text) $('#stale span').textContent = document.title = text
  $('#stale a').hidden = !loggedOut
  if (loggedOut) $('[data-live]').replaceChildren()
  $('#stale').hidden = false
  root.classList.add('stale')
}
const refresh = async () => {
  refreshing = true
  lastRequest = Date.now()
  try {
    const headers = { 'X-Refresh': userActive ? 'used' : 'idle' }
    userActive = false
    const response = await fetch(location.href, { headers, redirect: 'manual', signal: AbortSignal.timeout(2 * refreshInterval) })
    if (response.type === 'opaqueredirect') return showStaleNotice(true)
    const page = new DOMParser().parseFromString(await response.text(), 'text/html')
    const now = page.querySelector('[data-live]')
    if (!now) return showStaleNotice(false, page.querySelector('h1')?.textContent)
    localizeTimes(page)
    showCopyButtons(page)
    const anchor = scrollY > 0 && document.elementFromPoint(innerWidth / 2, innerHeight / 2)
    const anchorTop = anchor && anchor.getBoundingClientRect().top
    patchDOM($('[data-live]'), now)
    if (anchor?.isConnected) scrollBy(0, anchor.getBoundingClientRect().top - anchorTop)
    document.title = page.title
    lastSuccess = Date.now()
    $('#stale').hidden = true
    root.classList.remove('stale')
  } catch { /* retried at the next interval */ } finally { refreshing = false }
}
const refreshIfDue = () => {
  if (!$('[data-live]') || document.hidden) return
  if (Date.now() - lastSuccess > 3 * refreshInterval && !root.classList.contains('stale')) showStaleNotice(false)
  if (!refreshing && Date.now() - lastRequest >= refreshInterval) refresh()
}

localizeTimes(document)
setInterval(refreshIfDue, 1000)
document.addEventListener('visibilitychange', refreshIfDue)

// A copy button copies the text of the element before it.
function showCopyButtons (part) {
  for (const button of part.querySelectorAll('[data-copy]')) button.hidden = !navigator.clipboard
}
showCopyButtons(document)
addEventListener('click', async ({ target }) => {
  if (!target.matches('[data-copy]')) return
  await navigator.clipboard.writeText(target.previousElementSibling.textContent)
  target.textContent = 'Copied'
})

// An open menu closes on Escape, and when the pointer or the focus goes elsewhere.
for (const kind of ['pointerdown', 'focusin']) {
  addEventListener(kind, ({ target }) => {
    for (const menu of document.querySelectorAll('.menu[open]')) menu.open = menu.contains(target)
  })
}
addEventListener('keydown', ({ key }) => {
  const menu = $('.menu[open]')
  if (key !== 'Escape' || !menu) return
  menu.open = false
  menu.querySelector('summary').focus()
})

// A double click sends a form only once. The response to the first request may hold a secret that is shown only once.
const resubmitDelay = 3000
addEventListener('submit', (event) => {
  const form = event.target
  if (event.defaultPrevented || form.getAttribute('method') !== 'post' || form.getAttribute('target') || event.submitter?.formTarget) return
  if (form.ariaBusy) return event.preventDefault()
  form.ariaBusy = 'true'
  setTimeout(() => { form.ariaBusy = null }, resubmitDelay)
})
