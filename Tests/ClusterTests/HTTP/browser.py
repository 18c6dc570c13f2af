"""Uses the web page of a cluster in a real browser, as somebody would who has just got the link.

usage: browser.py LINK FOLDER: pictures of what it saw go into FOLDER. Ends with 1 and a sentence where something is not as it
should be.
"""

import sys
import time

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.keys import Keys

PATIENCE = 15


class Browser:
    def __init__(self, folder):
        options = webdriver.ChromeOptions()
        # Without a sandbox of its own it also runs as root, as in containers.
        for word in ["headless=new", "no-sandbox", "disable-gpu", "disable-dev-shm-usage", "window-size=1280,860"]:
            options.add_argument(f"--{word}")
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        self.driver = webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options)
        self.folder = folder

    def run(self, script, *arguments):
        return self.driver.execute_script(script, *arguments)

    def wait(self, what, condition, *arguments):
        """Until a JavaScript expression is true; of arguments, `arguments[0]` is the first."""
        end = time.monotonic() + PATIENCE
        while time.monotonic() < end:
            if self.run(f"try {{ return !!({condition}) }} catch {{ return false }}", *arguments):
                return
            time.sleep(0.05)
        self.picture("failed")
        sys.exit(f"waited in vain until {what}; the page says: {self.run('return document.body.innerText')[:2000]}")

    def see(self, text):
        self.wait(f"the page says {text!r}", "document.querySelector('main').innerText.includes(arguments[0])", text)

    def click(self, selector):
        self.wait(f"there is {selector}", "document.querySelector(arguments[0])", selector)
        self.run("document.querySelector(arguments[0]).click()", selector)

    def confirm(self, label):
        button = "[...document.querySelectorAll('main button')].find((button) => button.textContent == arguments[0])"
        self.wait(f"there is the button {label!r}", button, label)
        self.run(f"{button}.click()", label)
        self.click("dialog .primary")

    def fill(self, **fields):
        self.wait("there is a form", "document.querySelector('.submit')")
        for name, value in fields.items():
            field = self.run("return document.querySelector('.submit').elements[arguments[0]]", name)
            field.clear()
            field.send_keys(value)

    def picture(self, name):
        self.driver.save_screenshot(f"{self.folder}/{name}.png")


def check_job_page(browser, base):
    """The job "graph" has one failed task, and one that was skipped because of it."""
    browser.driver.get(base + "/jobs/graph")
    text = "document.querySelector(arguments[0]).innerText.replace(/\\s+/g, ' ').includes(arguments[1])"
    browser.wait("skipped tasks don't count as failed", text, ".head .counts", "failed 1 skipped 1")
    browser.wait("the task map has a legend", text, ".legend", "completed × failed skipped")
    browser.driver.get(base + "/jobs/graph/tasks/tidy")
    browser.wait("a command keeps its line breaks", "document.querySelector('main').innerText.includes('true\\ntrue')")
    browser.wait("the curl line needs no editing", text, "#same", "reeve token print --header | curl -H @- http")


def check_task_page(browser, base):
    """A pending task has its explanation, a failed one its result, and output opens as a file."""
    browser.driver.get(base + "/jobs/waits/tasks/sleep.99")
    browser.see("array-limit")
    browser.confirm("Hold task")
    browser.see("Release task")
    browser.driver.get(base + "/jobs/graph/tasks/tile.7")
    browser.see("exit code 1")
    browser.see("failed (exit code)")
    browser.driver.get(base + "/jobs/graph/tasks/first")
    browser.see("exit code 0")
    browser.driver.get(browser.run("return document.querySelector('.output a').href"))
    browser.wait("the whole file is text", "document.body.innerText.includes('<img src=x')")


def check_power_cut(browser, base):
    """A test can't cut the power, so the mark is added to the answers of the cluster."""
    browser.driver.get(base + "/jobs/graph")
    browser.run("""
        const mark = (text) => text.replace('"details":{', '"powerCut":true,"details":{"powerCutMessage":"files lost",');
        const parse = JSON.parse;
        JSON.parse = (text) => parse(mark(text));
        Response.prototype.json = function () { return this.text().then(JSON.parse); };
    """)
    browser.click("main a[href$='/tasks/first']")
    browser.see("Warning: files lost.")
    browser.see("Retry task")
    browser.picture("power-cut")


def check_lists_and_commands(browser, base):
    """Filters and forms send their words as values of enums."""
    rows = "document.querySelector('.list').ariaRowCount == arguments[0]"
    browser.driver.get(base + "/tasks?state=failed&reason=exit-code")
    browser.see("graph/tile.7")
    browser.wait("only one task matches", rows, 2)
    browser.driver.get(base + "/tasks")
    browser.wait("the first page is there", rows, 102)
    browser.run("document.querySelector('.scroll').scrollTop = 1e6")
    browser.wait("the second page is there", rows, 135)
    browser.driver.get(base + "/queue")
    browser.click("input[name=preempt]")
    browser.confirm("Apply policy")
    browser.wait("the policy has changed", "document.querySelector('input[name=preempt]').defaultChecked")
    browser.driver.get(base + "/nodes/node-0")
    browser.confirm("Drain node")
    browser.see("Resume node")


def check_narrow_screens(browser):
    """The columns of a table fit, and tabs stay above their form."""
    fits = "[...document.querySelectorAll('.head.row')].every((row) => row.scrollWidth <= row.clientWidth)"
    tabs = "[...document.querySelectorAll('.tabs')].every((tabs) => tabs.offsetTop < tabs.nextSibling.offsetTop)"
    for width in [390, 740, 1100]:
        screen = {"width": width, "height": 800, "deviceScaleFactor": 1, "mobile": False}
        browser.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", screen)
        browser.wait(f"{browser.driver.current_url} fits in {width} pixels", f"{fits} && {tabs}")
    browser.driver.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})


def main(link, folder):
    base = link.split("/login")[0]
    browser = Browser(folder)
    driver = browser.driver
    try:
        # Without a login nothing is shown.
        driver.get(base + "/jobs")
        browser.see("reeve ui")
        driver.get(link)
        start = time.monotonic()
        browser.wait("the overview is there", "document.querySelector('canvas, svg') && location.pathname == '/'")
        print(f"overview after {time.monotonic() - start:.2f} s")

        # An invalid value gets an error at its field. A valid job runs.
        driver.get(base + "/submit")
        command = r"printf 'seen <script>alert(1)</script> \303'; until [ -e %s/task.png ]; do sleep 0.1; done" % folder
        browser.fill(command=command + r"; printf '\251'; sleep 300", memory="lots")
        browser.run("document.querySelector('.submit').requestSubmit()")
        browser.wait("the error stands at its field", "document.getElementById('memory-problem').textContent")
        browser.picture("submit")
        check_narrow_screens(browser)
        browser.fill(memory="64MiB", image="python:3.13", mount="data")
        browser.run("document.querySelector('.submit').requestSubmit()")
        browser.wait("the mount is rejected", "document.getElementById('mount-problem').textContent.includes('absolute')")
        browser.fill(image="", mount="")
        browser.run("document.querySelector('.submit').requestSubmit()")
        browser.wait("the job is shown", "/^\\/jobs\\/./.test(location.pathname)")
        job = browser.run("return decodeURIComponent(location.pathname.split('/')[2])")
        browser.see("running")

        # Its output comes as it is written, and does nothing.
        if not browser.run("return location.pathname.includes('/tasks/')"):
            browser.click("main a[href*='/tasks/']")
        browser.wait("its output is there", "document.querySelector('.output pre').textContent.includes('<script>')")
        # The task waits for this picture.
        browser.picture("task")
        browser.wait("a character in two parts is whole", "document.querySelector('.output pre').textContent.includes('é')")

        # Cancelled with the keyboard alone, and the page follows by itself.
        browser.run("document.querySelector('.buttons .danger').focus()")
        driver.switch_to.active_element.send_keys(Keys.ENTER)
        browser.wait("a question comes first", "document.querySelector('dialog').open")
        browser.run("document.querySelector('dialog .primary').focus()")
        driver.switch_to.active_element.send_keys(Keys.ENTER)
        browser.see("cancelled")

        # The graph of a job whose names would do harm elsewhere.
        driver.get(base + "/jobs/graph")
        browser.wait("the graph is drawn", "document.querySelector('.graph canvas')")
        time.sleep(1)
        browser.picture("job")
        for page in ["jobs", "tasks", "queue", "nodes", "pools", "nodes/node-0", "jobs/graph/tasks/first", ""]:
            driver.get(f"{base}/{page}")
            browser.wait(f"/{page} is there", "document.querySelector('main').innerText.length > 20")
            time.sleep(0.5)
            browser.wait(f"/{page} has all its values", "!/undefined|NaN|null|\\[object/.test(document.body.innerText)")
            browser.picture(page.replace("/", "-") or "overview")
            check_narrow_screens(browser)

        check_job_page(browser, base)
        check_task_page(browser, base)
        check_power_cut(browser, base)
        check_lists_and_commands(browser, base)
        driver.get(base + "/pools")
        browser.see("0 of 10 machines in use")
        browser.see("`list` exited with code 1")

        log = [line["message"] for line in driver.get_log("browser") if line["level"] == "SEVERE"]
        # Before the login, and the mistake in the form.
        log = [line for line in log if " 401 " not in line and " 400 " not in line]
        if log:
            sys.exit(f"the browser complains: {log}")
        print(job)
    finally:
        driver.quit()


if __name__ == "__main__":
    main(*sys.argv[1:])
