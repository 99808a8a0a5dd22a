from tests.programs.services.running import project, shared_project

__all__ = ["project", "shared_project"]
