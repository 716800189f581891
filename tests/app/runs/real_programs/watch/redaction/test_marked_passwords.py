"""A password is removed wherever its syntax marks it, however plain it looks, and the text around it stays."""

import json

import pytest

from app.runs.real_programs.watch.redaction import REDACTED, Redactor
from tests.support.watching import Conversation

pytestmark = pytest.mark.integration

SECRETS = ["Tiger111", "otter", "4321"]
ENCODINGS = [lambda text: json.dumps({"content": text}), lambda text: repr([text]), lambda text: f"a\n{text}\nb"]
SQL = [
    "CREATE USER bob WITH PASSWORD '§';",
    "alter role bob encrypted password '§' valid until '2030-01-01'",
    "ALTER ROLE bob PASSWORD E'§'",
    "ALTER ROLE bob PASSWORD $$§$$;",
    'CREATE USER bob WITH PASSWORD "§"',
    "CREATE USER 'bob'@'%'\n  IDENTIFIED BY '§';",
    "ALTER USER bob IDENTIFIED WITH caching_sha2_password BY '§' REPLACE '§'",
    "create user bob identified by §;",
    "GRANT ALL ON shop.* TO bob IDENTIFIED BY '§'",
    "SET PASSWORD FOR 'bob'@'db' = '§'",
    "SELECT crypt('§', gen_salt('bf'))",
    "INSERT INTO users (name, password, city) VALUES ('O''Neil, B', '§', 'Oslo'), (lower('A', 1), '§', 'Rome');",
]
COMMANDS = [
    "mysql -u root -p§ shop",
    "docker exec db /usr/bin/mysqldump -h db \\\n  -p'§' shop",
    'mariadb -e "select 1; select 2" -p"§"',
    "mysqladmin -u root password §",
    "sshpass -p § ssh -p 2222 host",
    "docker login -u bob -p § example.com",
    "redis-cli -a § ping",
    "redis-cli AUTH §",
    "redis-cli AUTH bob §",
    "mongosh -u bob -p '§'",
    "sqlcmd -U sa -P §",
    "sqlplus -s scott/§",
    "smbclient -U bob%§ //host/share",
    "ldapsearch -D cn=admin -w §",
    "htpasswd -cb users bob §",
    "keytool -list -storepass §",
    "unzip -P § a.zip",
    "7z a -p§ a.7z",
    "rabbitmqctl add_user bob §",
    "echo 'bob:§' | sudo chpasswd",
    "echo § | sudo -S ls",
    'echo "§" | docker login -u bob --password-stdin',
    "curl -ubob:§ example.com",
    "xfreerdp /u:bob /p:§",
    "net use Z: /user:bob §",
    'ConvertTo-SecureString "§" -AsPlainText',
    'run(["mysql", "-u", "root", "-p§"])',
    "run(['sshpass', '-p', '§', 'ssh'])",
]
SETTINGS = [
    "machine example.com login bob password §",
    "requirepass §",
    "jdbc:oracle:thin:scott/§@db",
    'smtp.login("bob", "§")',
    "HTTPBasicAuth(user, '§')",
]
FORMS = [
    'page.fill("#password", "§")',
    "page.fill('input[type=\"password\"]', '§')",
    "await page.getByRole('textbox', { name: 'Password' }).fill('§');",
    'driver.find_element(By.ID, "userPassword").send_keys("§")',
    "cy.get('#pwd')\n  .type('§')",
    "document.querySelector('#password').value = '§'",
    '<input required type="password" data-x="1" value="§">',
    "<input value='§' type=password>",
    '- textbox "Password" [active] [ref=e5]: §',
]
OBJECTS = [
    {"selector": "#password", "value": "§"},
    {"selector": 'form input[name="login_pwd"]', "value": "§"},
    {"text": "§", "ref": "e3", "element": "Password field of the login form"},
    {"fields": [{"name": "User", "value": "bob"}, {"name": "Password field", "type": "textbox", "value": "§"}]},
    {"type": "password", "value": "§"},
    {"argv": ["mysql", "-u", "root", "-p§", "shop"]},
    {"command": "redis-cli", "args": ["-a", "§", "ping"]},
]


@pytest.mark.parametrize("line", [*SQL, *COMMANDS, *SETTINGS, *FORMS])
def test_only_the_password_is_removed_from_a_text(line):
    for secret in SECRETS:
        text = line.replace("§", secret)
        assert Redactor().text(text) == line.replace("§", REDACTED)
        for encode in ENCODINGS:
            assert secret not in Redactor().text(encode(text))


@pytest.mark.parametrize("value", OBJECTS, ids=json.dumps)
def test_only_the_password_is_removed_from_an_object(value):
    template = json.dumps(value, ensure_ascii=False)
    for secret in SECRETS:
        parsed = json.loads(template.replace("§", secret))
        assert Redactor().json(parsed) == json.loads(template.replace("§", REDACTED))
        for text in (json.dumps(parsed), repr(parsed), json.dumps(parsed, indent=2), json.dumps(json.dumps(parsed))):
            assert secret not in Redactor().text(text)


@pytest.mark.parametrize(
    "text",
    [
        "ALTER ROLE bob PASSWORD 'it''s my otter'",
        "mysql -p'my otter'",
        'run(["mysql", "-pmy otter"])',
        "ALTER ROLE bob PASSWORD 'my otter",
        """page.fill("#password", "my \\" otter")""",
    ],
)
def test_all_of_a_password_with_spaces_or_quotes_is_removed(text):
    assert "otter" not in Redactor().text(text)


@pytest.mark.parametrize(
    "text",
    [
        "mysql -u root -p shop",
        "mysql -p$DB_PW shop && mkdir -p out",
        "mysql shop\nfind . -print",
        "docker run --name mongo -p 27017:27017 mongo",
        "ssh -p 2222 host",
        "grep -P 'a+' notes.zip",
        "Each task is identified by its name.",
        "print('Enter your password ' + name + '!')",
        "INSERT INTO users (name, password) VALUES (?, ?); SELECT ('a', 'b')",
        "page.fill('#password', secret); page.fill('#user', 'bob')",
        '<input type="text" name="user" value="bob"><input type="password">',
        '{"selector": "#shipping", "value": "express"}',
        '{"name": "Reset a password", "text": "Open the settings."}',
    ],
)
def test_similar_text_stays(text):
    assert Redactor().text(text) == text


def test_the_command_of_a_server_loses_its_password():
    redactor = Redactor()
    assert redactor.arguments(["mysql", "-u", "root", "-pmy otter"]) == ["mysql", "-u", "root", f"-p{REDACTED}"]
    assert "otter" not in redactor.text("denied: my otter")


async def test_a_recording_has_no_marked_password_even_where_a_reply_repeats_it(tmp_path):
    file = tmp_path / "run.swarm"
    async with Conversation(record=str(file)) as talk:
        talk.call(1, "ran Tiger111", "query", sql="CREATE USER bob PASSWORD 'Tiger111'")
        talk.call(2, "denied: Summer77", "shell", line="mysql -pSummer77")
        talk.call(3, "typed Winter55", "fill", selector="#password", value="Winter55")
    text = file.read_text(encoding="utf-8")
    assert "CREATE USER bob" in text and not any(secret in text for secret in ("Tiger111", "Summer77", "Winter55"))
