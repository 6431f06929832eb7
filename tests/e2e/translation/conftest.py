import pytest

from translation.rig import Rig


@pytest.fixture(scope="package")
def rig():
    """It rejects unknown fields, so a test also shows that its requests have none."""
    yield from Rig(AURORA_SERVER_REJECT_UNKNOWN_FIELDS="true", AURORA_SERVER_ALLOW_UNSUPPORTED="permitted").running()
