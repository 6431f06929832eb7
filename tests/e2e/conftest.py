import gc, shutil, signal, zlib
from pathlib import Path

import pytest
from support.browser import Browser, balancer_of, why_none
from support.cluster import Cluster
from support.member import Member
from support.node import Node, spawned
from support.periods import DAY, stay_within

# Started last, one of these would run on alone. Files that compute alternate with files that wait for timeouts.
LONG_FILES = ["test_bucket_faults.py", "test_bucket_restore.py", "test_bucket_log.py",
              "test_cluster_netns.py", "test_dashboard.py", "test_failover.py", "test_agents.py", "test_failover_voters.py",
              "test_backup.py", "test_dashboard_operator.py", "test_cluster.py", "test_dashboard_policy.py", "test_dashboard_forms.py",
              "test_cluster_peers.py", "test_new_user.py", "test_failover_lb.py", "test_sync_scale.py", "test_joining.py",
              "test_sync.py", "test_dashboard_fields.py", "test_settings.py", "test_rotation.py", "test_dashboard_links.py",
              "test_plan_fields.py"]
MAIN_PATHS = set(Path(__file__).with_name("main_paths.txt").read_text().splitlines())
LONG_TESTS = set(Path(__file__).with_name("long_tests.txt").read_text().splitlines())


def pytest_configure(config):
    config.addinivalue_line("markers", "long: too slow for CI, or covered by a simulator; the soak row e2e-long runs it")
    config.addinivalue_line("markers", "speed: calls check_speed, whose bounds tools/bench --tests enforces")


def pytest_collection():
    gc.disable()


def pytest_collection_finish():
    """The SDKs' types live to the end. Each full collection would visit them all."""
    gc.freeze()
    gc.enable()


def pytest_addoption(parser):
    parser.addoption("--except-main-paths", action="store_true", help="omit the tests of main_paths.txt")


def is_main_path(item):
    file = f"{item.path.parent.name}/{item.path.name}"
    return file in MAIN_PATHS or f"{file}::{item.originalname}" in MAIN_PATHS


def pytest_runtest_setup(item):
    """A machine that has run tools/test --all has a browser, and would hide this mistake."""
    if is_main_path(item) and "browser" in item.fixturenames:
        pytest.fail("tools/test installs no browser; list another test in main_paths.txt")


def pytest_itemcollected(item):
    if f"{item.path.parent.name}/{item.path.name}::{item.name}" in LONG_TESTS:
        item.add_marker(pytest.mark.long)


def pytest_collection_modifyitems(config, items):
    if config.getoption("--except-main-paths"):
        items[:] = [item for item in items if not is_main_path(item)]
    place = {name: k for k, name in enumerate(LONG_FILES)}
    # The other files are mixed, or all the browsers of one folder would run at once.
    items.sort(key=lambda item: (place.get(item.path.name, len(place)), zlib.crc32(item.path.name.encode())))


@pytest.fixture(scope="module", autouse=True)
def file_within_one_day():
    """Daily limits and budgets reset at midnight UTC, and the tests of a file may share what they have spent."""
    stay_within(DAY, 240)


@pytest.fixture(autouse=True)
def within_one_day(request):
    """For the tests of a file that takes longer."""
    stay_within(DAY, 600 if request.path.name.startswith("soak_") else 90)


def pytest_sessionfinish():
    for process in spawned:
        if process.poll() is None:
            process.kill()
            process.wait()


@pytest.fixture(scope="module")
def shared(request):
    """A node for the tests of one file that break nothing. The policy they leave reaches no other file.

    A file that needs unpriced requests names their providers in UNDECIDED."""
    node = Node().leave_undecided(*getattr(request.module, "UNDECIDED", ()))
    try:
        yield node.start().await_model_lists()
    finally:
        node.stop()


@pytest.fixture
def node():
    """A node of its own, for tests that kill something."""
    own = Node()
    try:
        yield own.start().await_model_lists()
    finally:
        own.stop()


@pytest.fixture(scope="module")
def key(shared):
    return shared.create_key("shared")[1]


def member_maker():
    made = []

    def make(*args, **env):
        made.append(Member(*args, **env))
        return made[-1]
    yield make
    late = []
    for member in made:  # all at once, as a stopped cluster does
        if member.process and member.process.poll() is None:
            member.process.send_signal(signal.SIGCONT)
            member.process.terminate()
    for member in made:
        try:
            member.stop()
        except AssertionError as e:
            late.append(str(e))
        shutil.rmtree(member.dir, ignore_errors=True)
    assert not late, late


@pytest.fixture
def members():
    yield from member_maker()


@pytest.fixture(scope="module")
def module_members():
    yield from member_maker()


def three_nodes():
    cluster = Cluster()
    try:
        yield cluster.start()
    finally:
        cluster.stop()


@pytest.fixture(scope="module")
def trio():
    """Three nodes, both processes each, for tests that leave them as they were."""
    yield from three_nodes()


@pytest.fixture
def own():
    yield from three_nodes()


@pytest.fixture(scope="module")
def browser():
    if reason := why_none():
        pytest.skip(reason)
    own = Browser()
    yield own
    own.stop()


@pytest.fixture(scope="module")
def balanced(trio):
    """One address for the dashboards of all three nodes. Each request goes to the next node."""
    balancer = balancer_of(trio.nodes)
    yield balancer
    balancer.stop()
