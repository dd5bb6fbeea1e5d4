// Behind a proxy, only the browser knows which URL it uses.
for (const input of document.querySelectorAll('[data-suggest-origin] #field-url')) input.value = location.origin;

// Test without leaving the page, because a new page would lack the password that was typed.
for (const button of document.querySelectorAll('button[name=test]')) {
  button.addEventListener('click', async event => {
    event.preventDefault();
    const result = document.getElementById('test-result');
    result.textContent = 'Testing…';
    const body = new URLSearchParams(new FormData(button.form, button));
    const html = await fetch(location.href, { method: 'POST', body }).then(response => response.text()).catch(() => '');
    const verdict = new DOMParser().parseFromString(html, 'text/html').getElementById('test-result');
    if (verdict) result.replaceChildren(...verdict.childNodes);
    else button.form.requestSubmit(button); // the page then explains what is wrong, such as an expired session
  });
}
