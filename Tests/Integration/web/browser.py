"""Drives the web page in a real browser."""

import contextlib
import itertools
import sys

import support

# Debian's Selenium comes with its Chromium. The packages of the virtual environment take precedence.
sys.path.append("/usr/lib/python3/dist-packages")

PICTURES = support.BUILD / "test-attachments/screens"
FIREFOX, AXE = support.TOOLS / "firefox/bin", support.TOOLS / "axe/axe_playwright_python/axe.min.js"
WIDTHS, THEMES = [390, 820, 1280], ["dark", "light"]
# The codes of WebDriver.
ENTER, ESCAPE, DOWN, CONTROL = "\ue007", "\ue00c", "\ue015", "\ue009"

FITS = """document.documentElement.scrollWidth <= document.documentElement.clientWidth
    && [...document.querySelectorAll('header, .head.row')].every((row) => row.scrollWidth <= row.clientWidth)"""
FINDINGS = """const { violations } = await axe.run({ resultTypes: ['violations'], preload: false });
    return violations.map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`);"""


def start_driver(name):
    # Other suites collect this module on machines without Selenium.
    from selenium import webdriver

    if name == "firefox":
        options = webdriver.FirefoxOptions()
        options.add_argument("--headless")
        options.binary_location = str(FIREFOX / "FirefoxApp/firefox")
        service = webdriver.firefox.service.Service(str(FIREFOX / "geckodriver"), service_args=["--allow-system-access"])
        return webdriver.Firefox(service=service, options=options)
    options = webdriver.ChromeOptions()
    # Without a sandbox of its own it also runs as root, as in containers.
    for word in ["headless=new", "no-sandbox", "disable-gpu", "disable-dev-shm-usage"]:
        options.add_argument(f"--{word}")
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    return webdriver.Chrome(service=webdriver.chrome.service.Service("/usr/bin/chromedriver"), options=options)


class Browser:
    """One tab of "chromium" or "firefox". Scripts get their arguments as `arguments[0]` and so on."""

    def __init__(self, name="chromium", is_thorough=False, folder=None):
        self.name, self.is_thorough, self.folder = name, is_thorough, folder or PICTURES / name
        self.driver = start_driver(name)
        self.driver.set_script_timeout(support.PATIENCE_SECONDS)
        self.resize(WIDTHS[-1])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.driver.quit()

    def log_in(self, link):
        """Opens a link of `reeve ui --print`."""
        self.base = link.split("/login")[0]
        self.driver.get(link.strip())
        self.see("Log out", "header")

    def log_out(self):
        from selenium.common import WebDriverException

        def has_reloaded():
            # A script fails if its document is replaced meanwhile.
            with contextlib.suppress(WebDriverException):
                return self.run("return !window.isOld")

        self.run("window.isOld = true")
        with contextlib.suppress(WebDriverException):
            self.click("#me button")
        support.wait_for("the login page", has_reloaded)

    def open(self, path):
        """Follows a link within the page, which is much faster than `load`."""
        if self.run("return location.pathname") == path.partition("?")[0]:
            # Otherwise the page wouldn't be built again.
            self.open("/none")
        visit = "history.pushState(null, '', arguments[0]); dispatchEvent(new PopStateEvent('popstate'))"
        self.run(f"window.leftPage = document.querySelector('main > *'); {visit}", path)
        self.wait(f"{path} is open", "!window.leftPage.isConnected")

    def load(self, path):
        self.driver.get(self.base + path)

    def run(self, script, *arguments):
        """Runs the body of an async function."""
        return self.driver.execute_script(f"return (async () => {{ {script} }})()", *arguments)

    def wait(self, event, expression, *arguments):
        """Returns the first true value of a JavaScript expression. An exception counts as false."""

        def describe():
            self.picture("failed")
            return f"{event}\nerrors: {self.errors()}\npage: {self.text('body')[:2000]}"

        script = f"try {{ return ({expression}) }} catch {{}}"
        return support.wait_for(describe, lambda: self.driver.execute_script(script, *arguments))

    def text(self, selector="main"):
        return " ".join(self.run("return document.querySelector(arguments[0]).innerText", selector).split())

    def see(self, text, selector="main"):
        """Waits until a matching element has the text. Any white space counts as one space."""
        has_text = r"(each) => each.innerText.replace(/\s+/g, ' ').includes(arguments[1])"
        self.wait(f"{selector} says {text!r}", f"[...document.querySelectorAll(arguments[0])].some({has_text})", selector, text)

    def click(self, selector, text=None):
        """Waits for a matching element, optionally with exactly this text, and clicks it."""
        matches = "(each) => !each.disabled && (arguments[1] === null || each.textContent.trim() === arguments[1])"
        click = f"[...document.querySelectorAll(arguments[0])].find({matches}).click() ?? true"
        self.wait(f"{selector} {text or ''} exists", click, selector, text)

    def confirm(self, label):
        """Clicks a button, and agrees to its question."""
        self.click("main button", label)
        self.click("dialog[open] .primary")

    def fill(self, **fields):
        """Replaces the texts of the fields with these names."""
        change = """Object.assign(document.querySelector(`body [name="${arguments[0]}"]`), { value: arguments[1] })
            .dispatchEvent(new Event('input', { bubbles: true }))"""
        for name, value in fields.items():
            self.wait(f"the field {name} exists", change, name, value)

    def press(self, *keys):
        self.driver.switch_to.active_element.send_keys(*keys)

    def resize(self, width, height=860):
        if self.name == "firefox":
            # A window can't be as narrow as a phone, but the view inside it can.
            self.driver.set_window_size(max(WIDTHS) + 50, height + 100)
            self.configure_firefox(f"gBrowser.selectedBrowser.style.cssText = 'min-width: {width}px; max-width: {width}px'")
        else:
            screen = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
            self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", screen)
        self.wait(f"the width is {width}", f"innerWidth === {width}")

    def set_theme(self, theme):
        if self.name == "firefox":
            setting = "layout.css.prefers-color-scheme.content-override"
            self.configure_firefox(f"Services.prefs.setIntPref('{setting}', {int(theme == 'light')})")
        else:
            features = [{"name": "prefers-color-scheme", "value": theme}]
            self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": features})
        self.wait(f"the theme is {theme}", f"matchMedia('(prefers-color-scheme: {theme})').matches")

    def configure_firefox(self, script):
        with self.driver.context("chrome"):
            self.driver.execute_script(script)

    def picture(self, name):
        self.folder.mkdir(parents=True, exist_ok=True)
        # A canvas is drawn in the frame after a change of its size.
        self.run("for (let i = 0; i < 2; i += 1) await new Promise(requestAnimationFrame)")
        self.driver.save_screenshot(f"{self.folder}/{name}.png")

    def check(self, name):
        """Checks that the page has all its values, and fits.

        A thorough browser does so at each width in both themes. It also runs axe-core, and takes pictures.
        """
        self.wait(f"{name} has all its values", r"!/undefined|NaN|(?<!\/)null|\[object/.test(document.body.innerText)")
        self.wait(f"{name} fits", FITS)
        if not self.is_thorough:
            return
        if not self.run("return 'axe' in window"):
            self.driver.execute_script(AXE.read_text())
        findings = {}
        for width, theme in itertools.product(WIDTHS, THEMES):
            self.resize(width, 1200)
            self.set_theme(theme)
            self.wait(f"{name} fits in {width} pixels", FITS)
            self.picture(f"{name}-{width}-{theme}")
            findings |= dict.fromkeys(self.run(FINDINGS), f"{name}-{width}-{theme}")
        self.resize(WIDTHS[-1])
        assert not findings, "\n".join(f"{screen}: {finding}" for finding, screen in findings.items())

    def errors(self):
        """The errors in the console since the last call, without failed requests. Only Chromium reports them."""
        lines = self.driver.get_log("browser") if self.name == "chromium" else []
        return [line["message"] for line in lines if line["source"] != "network" or "status of 500" in line["message"]]
