<?php
// Takes the place of Composer's vendor/autoload.php in the generated client, with the system's Guzzle.
require 'GuzzleHttp/autoload.php';

spl_autoload_register(function (string $class): void {
    $file = __DIR__ . '/../lib/' . strtr($class, ['OpenAPI\\Client\\' => '', '\\' => '/']) . '.php';
    if (is_file($file)) {
        require $file;
    }
});
