// This script follows the links and sends the forms of a diagram's page without leaving the page, so that the diagram
// keeps its zoom and position. The server renders the whole page as it does without the script.
const replacedParts = ['.bench', '.traffic', '.panel', '#connect']
let pendingRequests = Promise.resolve(), isSending = false, hasUnappliedInput = false

// enqueue runs an asynchronous task after the earlier ones, so that responses are shown in order.
function enqueue (task) {
  $('.workspace').ariaBusy = 'true'
  const current = pendingRequests = pendingRequests.then(task).catch(reportError).then(() => {
    if (current === pendingRequests) $('.workspace').ariaBusy = null
  })
}

function showNotes (...notes) {
  for (const note of document.querySelectorAll('main > .note')) note.remove()
  $('main').prepend(...notes)
}

function showAlert (text) {
  showNotes(Object.assign(document.createElement('p'), { className: 'note bad', role: 'alert', textContent: text }))
}

// replaceDiagram shows a new drawing at the same zoom. The selected node stays where it is in the window.
function replaceDiagram (svg) {
  const old = canvas.firstElementChild, zoom = currentZoom(old)
  const anchor = [svg, old].map((drawing) => drawing.querySelector('.node.selected > a')?.id).find((id) => id && old.getElementById(id) && svg.getElementById(id))
  const before = anchor && centerOf(old.getElementById(anchor))
  const { scrollLeft, scrollTop } = canvas
  old.replaceWith(svg)
  svg.setAttribute('width', svg.viewBox.baseVal.width * zoom)
  svg.setAttribute('height', svg.viewBox.baseVal.height * zoom)
  canvas.scrollTo(scrollLeft, scrollTop)
  if (anchor) {
    const after = centerOf(svg.getElementById(anchor))
    canvas.scrollBy(after.clientX - before.clientX, after.clientY - before.clientY)
  }
  svg.querySelector('.node.selected > a')?.scrollIntoView({ block: 'nearest', inline: 'nearest' })
}

// showResponse updates the page from its new version. If the same form is still shown, the side panel keeps its scroll
// position and its open section.
function showResponse (page, url) {
  const readAction = () => $('#panel-form')?.action
  const before = { action: readAction(), top: $('.panel').scrollTop, isOpen: $('.panel details')?.open }
  localizeTimes(page)
  showNotes(...page.querySelectorAll('main > .note'))
  for (const selector of replacedParts) {
    const part = page.querySelector(selector)
    if (part) $(selector)?.replaceWith(part)
  }
  replaceDiagram(page.querySelector('.canvas > svg'))
  if (before.action && before.action === readAction()) {
    if (before.isOpen) $('.panel details')?.setAttribute('open', '')
    $('.panel').scrollTop = before.top
  }
  hasUnappliedInput = false
  history.replaceState(null, '', url)
  dispatchEvent(new Event('diagramchange'))
}

// moveFocus focuses a field that was rejected, or else the first element that exists of the given ones.
function moveFocus (...ids) {
  const candidates = [$('.panel [aria-invalid]'), $('#type-search'), ...ids.map((id) => id && document.getElementById(id)), $('.panel')]
  candidates.find((element) => element && !element.disabled).focus({ preventScroll: !candidates[0] })
}

// requestPage returns the response to a request and its document. Both are undefined if the server cannot be reached.
async function requestPage (url, options) {
  try {
    const response = await fetch(url, options)
    return { response, page: new DOMParser().parseFromString(await response.text(), 'text/html') }
  } catch { return {} }
}

// sendForm sends the fields of a form, and reports whether the server has accepted them. If the response is not a
// diagram, the page stays as it is, so that nothing that was typed is lost.
async function sendForm (action, fields) {
  const { response, page } = await requestPage(action, { method: 'POST', body: new URLSearchParams(fields) })
  if (page?.querySelector('.workspace')) {
    showResponse(page, response.url)
    return response.ok
  }
  if (response?.ok) showAlert('Your session has expired, so your change was not applied. Sign in again in another tab, and then repeat it.')
  else showAlert(page?.querySelector('main .empty p')?.textContent ?? 'The server did not respond, so your change may not have been applied. Try again.')
  return false
}

// applyInput sends the side panel's form if it has been changed, and reports whether the viewer can move on.
async function applyInput () {
  const form = $('#panel-form')
  if (!hasUnappliedInput || await sendForm(form.action, new FormData(form))) return true
  moveFocus()
  return false
}

// openInPlace shows another state of the page. If that fails, for example because the session has expired, the browser
// opens the URL.
function openInPlace (url, focusID) {
  enqueue(async () => {
    if (!await applyInput()) return
    const [address] = url.split('#'), { page } = await requestPage(address)
    if (!page?.querySelector('.workspace')) return location.assign(address)
    showResponse(page, address)
    moveFocus(focusID)
  })
}

// submitInPlace sends a form after the side panel's input. It ignores a form that is sent during another request.
function submitInPlace (form, submitter) {
  if (isSending) return
  const fields = new FormData(form, submitter), focusID = document.activeElement?.id
  isSending = true
  enqueue(async () => {
    try {
      if (form.id !== 'panel-form' && hasUnappliedInput) {
        if (!await applyInput()) return
        fields.set('rev', $('#connect').elements.rev.value)
      }
      await sendForm(form.action, fields)
      moveFocus(focusID)
    } finally { isSending = false }
  })
}

function followLink (event) {
  const link = event.target.closest('a[href]')
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return
  const url = link.getAttribute('href'), isByKeyboard = event.detail === 0
  if (link.matches('[data-deselect]')) openInPlace(url, $('.node.selected > a')?.id ?? 'add-node')
  else if (link.matches('a[id^=node-], [data-in-place]')) openInPlace(url, isByKeyboard ? null : link.id)
  else if (hasUnappliedInput || isSending) enqueue(async () => await applyInput() && location.assign(url))
  else return
  event.preventDefault()
}

if ($('.workspace .panel') && $('#node-search')) {
  addEventListener('click', followLink)
  $('main').addEventListener('input', ({ target }) => { hasUnappliedInput ||= target.form?.id === 'panel-form' })
  $('main').addEventListener('submit', (event) => {
    if (!event.target.matches('[data-in-place]')) return
    event.preventDefault()
    submitInPlace(event.target, event.submitter)
  })
  $('.workspace').addEventListener('keydown', ({ key }) => { if (key === 'Escape') $('[data-deselect]')?.click() })
  addEventListener('beforeunload', (event) => { if (hasUnappliedInput) event.preventDefault() })
}
