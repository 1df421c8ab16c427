"""rclone as a server of S3, and the manual's settings for it."""

from framework.deployment.shipped import examples, shell


def serve_command(folder, address):
    return ["rclone", "serve", "s3", "--config=", "--auth-key=KEY,SECRET", f"--addr={address}", str(folder)]


def rclone_conf(address):
    text = "\n".join(examples("offsite", "Name the store")).replace("PASSWORD", shell("rclone obscure - <<<secret"))
    return text.replace("https://s3.example.org", f"http://{address}")
