"""Networks side by side: each job in a process of its own, since a network ends with the process that made it."""
import os
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context

from tests.support.net import dies_with_me


def run(job, words):
    """The pool would keep a process that was told to end, and wait for a parent that may be gone."""
    try:
        return job(*words)
    except (SystemExit, KeyboardInterrupt):
        os._exit(1)


def results(at_once, job, lists):
    """job(*words) for each list of words; the results in their order."""
    with ProcessPoolExecutor(at_once, get_context("fork"), dies_with_me) as pool:
        running = [pool.submit(run, job, words) for words in lists]
        return [one.result() for one in running]
